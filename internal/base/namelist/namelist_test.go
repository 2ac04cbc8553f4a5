package namelist

import (
	"slices"
	"testing"
)

func TestSplitNodes(t *testing.T) {
	for _, list := range []string{
		"a,b", "a b", "a; b;", "a,\u00a0b", "\ufeff# nodes\r\na # first\r\n\r\nb\r\n", "# nodes\ra\rb", "node/a\nnode/b\n", "Nodes/a no/b",
	} {
		if got := SplitNodes(list); !slices.Equal(got, []string{"a", "b"}) {
			t.Errorf("%q: got %q", list, got)
		}
	}
}
