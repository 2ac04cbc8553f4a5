package text

import "testing"

// What a check has found as a name cannot become a command of its own.
func TestShellQuote(t *testing.T) {
	for name, want := range map[string]string{"a;b": "'a;b'", "it's": `'it'\''s'`, "--x": "x", "[::1]:6443": "'[::1]:6443'", "node-1": "node-1"} {
		if got := ShellQuote(name); got != want {
			t.Errorf("%s becomes %s, not %s", name, got, want)
		}
	}
}
