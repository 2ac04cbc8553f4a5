package nodefiles

import "testing"

func TestIsInside(t *testing.T) {
	for _, c := range []struct{ path, directory, rest string }{ // no rest: it is outside
		{"/a/b", "/a", "/b"},
		{"/a/b", "/a/", "/b"},
		{"/a", "/a", "/"},
		{"/a/b", "/", "/a/b"},
		{"/", "/", "/"},
		{"/ab", "/a", ""},
		{"/b/a", "/a", ""},
		{"/a", "/a/b", ""},
		{"a", "/", ""},
	} {
		if got := IsInside(c.path, c.directory); got != (c.rest != "") {
			t.Errorf("%s in %s: got %t", c.path, c.directory, got)
		}
		if rest, isInside := cutDirectory(c.path, c.directory); isInside && rest != c.rest {
			t.Errorf("%s in %s: the rest is %s", c.path, c.directory, rest)
		}
	}
}
