package text

import "testing"

func TestClipRemovesWholeEscapeSequences(t *testing.T) {
	for written, want := range map[string]string{
		"\x1b[1;31mpass\x1b[0mword\x1b[K=a":                  "password=a",
		"\x1b(B\x1b[m\u009b38:5:1mred":                       "red",
		"\x1b]8;;http://a.example\x1b\\link\x1b]8;;\a after": "link after",
		"cut \x1b": "cut",
	} {
		if got := Clip(written, 100); got != want {
			t.Errorf("%q: got %q, want %q", written, got, want)
		}
	}
}
