package nodefiles

import (
	"cmp"
	"strings"
)

// IsInside reports whether a path is a directory or below it. It compares the names, and follows no link.
func IsInside(path, directory string) bool {
	_, isInside := cutDirectory(path, directory)
	return isInside
}

// cutDirectory returns "/b" for the path "/a/b" and the directory "/a", and whether the path is in the directory.
func cutDirectory(path, directory string) (rest string, isInside bool) {
	rest, hasPrefix := strings.CutPrefix(path, strings.TrimSuffix(directory, "/"))
	rest = cmp.Or(rest, "/")
	return rest, hasPrefix && rest[0] == '/'
}
