// Package mountinfo parses the mount table of a process.
package mountinfo

import (
	"bufio"
	"io"
	"iter"
	"strings"
)

// maxLineSize is in bytes. The line of an overlay file system has all its layers.
const maxLineSize = 16 << 20

// Line is one mount.
type Line struct {
	Number        string // of the device, "8:1"
	Root          string // the directory of the file system that is mounted
	Point         string
	Options       string
	Type          string
	Source        string // it can be empty
	SystemOptions string // of the file system
}

// unescape undoes the octal escapes in paths.
var unescape = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\043`, "#", `\134`, `\`).Replace

// Parse parses "ID parent number root point options [tag...] - type source options". It is false for a line of
// another format.
func Parse(line string) (Line, bool) {
	ofMount, ofSystem, found := strings.Cut(line, " - ") // a source can be "-", too
	fields := strings.SplitN(ofMount, " ", 7)
	if !found || len(fields) < 6 {
		return Line{}, false
	}
	fsType, rest, _ := strings.Cut(ofSystem, " ")
	source, systemOptions, _ := strings.Cut(rest, " ")
	return Line{
		Number: fields[2], Root: unescape(fields[3]), Point: unescape(fields[4]), Options: fields[5],
		Type: fsType, Source: unescape(source), SystemOptions: systemOptions,
	}, true
}

// Lines yields the lines of a mount table one by one, because a node may have 100,000 mounts.
func Lines(table io.Reader) iter.Seq[Line] {
	return func(yield func(Line) bool) {
		lines := bufio.NewScanner(table)
		lines.Buffer(nil, maxLineSize)
		for lines.Scan() {
			if line, ok := Parse(lines.Text()); ok && !yield(line) {
				return
			}
		}
	}
}
