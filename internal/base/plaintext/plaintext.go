// Package plaintext reads text files as people save them: editors and shells of Windows add a byte order mark,
// end lines with a carriage return, or write UTF-16.
package plaintext

import (
	"bytes"
	"encoding/binary"
	"unicode/utf16"

	"github.com/grapevine-mesh/grapevine/internal/base/limited"
)

// An Encoding is how a text file is stored, as far as its first bytes show it.
type Encoding string

// Only UTF8 is what all programs on Linux read.
const (
	UTF8         Encoding = "UTF-8"
	UTF8WithMark Encoding = "UTF-8 with a byte order mark"
	UTF16        Encoding = "UTF-16"
)

var (
	markUTF8    = []byte{0xEF, 0xBB, 0xBF}
	markUTF16LE = []byte{0xFF, 0xFE}
	markUTF16BE = []byte{0xFE, 0xFF}
)

// EncodingOf returns the encoding of a file. Without a byte order mark it is UTF8.
func EncodingOf(content []byte) Encoding {
	switch {
	case bytes.HasPrefix(content, markUTF8):
		return UTF8WithMark
	case bytes.HasPrefix(content, markUTF16LE), bytes.HasPrefix(content, markUTF16BE):
		return UTF16
	}
	return UTF8
}

// Decode returns the text of a file in UTF-8, without a byte order mark, and with Unix line endings. It returns
// binary files, which have a zero byte, as they are.
func Decode(content []byte) []byte {
	switch {
	case bytes.HasPrefix(content, markUTF8):
		content = content[len(markUTF8):]
	case bytes.HasPrefix(content, markUTF16LE):
		content = decodeUTF16(content[len(markUTF16LE):], binary.LittleEndian)
	case bytes.HasPrefix(content, markUTF16BE):
		content = decodeUTF16(content[len(markUTF16BE):], binary.BigEndian)
	}
	if bytes.IndexByte(content, 0) >= 0 {
		return content
	}
	content = bytes.ReplaceAll(content, []byte("\r\n"), []byte("\n"))
	if bytes.IndexByte(content, '\n') < 0 { // some editors still end lines as old Macs did
		content = bytes.ReplaceAll(content, []byte("\r"), []byte("\n"))
	}
	return content
}

// ReadFile returns the text of a file with at most limit bytes, as Decode does.
func ReadFile(name string, limit int64) ([]byte, error) {
	content, err := limited.ReadFile(name, limit)
	return Decode(content), err
}

// IsMisread reports whether programs misread a PEM file or a secret because of its encoding: they take a byte order
// mark for a part of the first line. Before the comment of a PEM file it does no harm.
func IsMisread(content []byte) bool {
	encoding := EncodingOf(content)
	if encoding != UTF8WithMark {
		return encoding != UTF8
	}
	position := bytes.Index(Decode(content), []byte("-----BEGIN"))
	return position <= 0
}

// decodeUTF16 ignores half a character at the end.
func decodeUTF16(content []byte, order binary.ByteOrder) []byte {
	units := make([]uint16, len(content)/2)
	for i := range units {
		units[i] = order.Uint16(content[2*i:])
	}
	return []byte(string(utf16.Decode(units)))
}
