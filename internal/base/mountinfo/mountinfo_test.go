package mountinfo

import (
	"slices"
	"strings"
	"testing"
)

func TestLines(t *testing.T) {
	layers := "lowerdir=" + strings.Repeat("/layer:", 20000)
	table := `1 0 8:1 /my\040data /a\040b rw,relatime shared:1 master:2 - ext4 /dev/my\040disk ro
2 1 0:5 / /without-type rw
3 1 0:6 / - tmpfs tmpfs rw
4 1 0:7 / /layers rw - overlay - ` + layers + `
5 1 0:8 / /without-source ro - tmpfs  rw`
	want := []Line{
		{"8:1", "/my data", "/a b", "rw,relatime", "ext4", "/dev/my disk", "ro"},
		{"0:7", "/", "/layers", "rw", "overlay", "-", layers},
		{"0:8", "/", "/without-source", "ro", "tmpfs", "", "rw"},
	}
	if got := slices.Collect(Lines(strings.NewReader(table))); !slices.Equal(got, want) {
		t.Errorf("got %.50v", got)
	}
	for range Lines(strings.NewReader(table)) {
		break // it panics if Lines goes on
	}
}
