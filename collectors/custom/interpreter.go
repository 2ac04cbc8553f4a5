package custom

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"
	"syscall"

	"github.com/grapevine-mesh/grapevine/internal/base/plaintext"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// describeStartError says why a program could not be started. For a script the reason is often its first line,
// but the error of the kernel sounds as if the script itself was missing or damaged.
func describeStartError(path string, err error) string {
	reason := text.Clip(err.Error(), 200)
	isWrongFormat := errors.Is(err, syscall.ENOEXEC)
	if isWrongFormat {
		reason = "it is neither a program for this machine nor a script, which begins with a line such as #!/bin/sh"
	}
	if isWrongFormat || errors.Is(err, fs.ErrNotExist) {
		return cmp.Or(describeFirstLine(path), reason)
	}
	return reason
}

// describeFirstLine says why the first line of a script does not start its interpreter. It returns "" if the file
// is no script.
func describeFirstLine(path string) string {
	line := readFirstLine(path)
	interpreter, isScript := strings.CutPrefix(string(plaintext.Decode(line)), "#!")
	encoding := plaintext.EncodingOf(line)
	switch {
	case !isScript:
		return ""
	case encoding != plaintext.UTF8:
		return "it is saved as " + string(encoding) + ": save it as UTF-8 without a byte order mark"
	case bytes.HasSuffix(line, []byte("\r")):
		return "its first line ends with a carriage return, as on Windows: save it with Unix line endings"
	}
	return "its first line names a program that does not exist: " + text.Clip(interpreter, 100)
}

// hasCarriageReturn reports whether the first line of a script ends as on Windows.
func hasCarriageReturn(path string) bool {
	line := string(readFirstLine(path))
	return strings.HasPrefix(line, "#!") && strings.HasSuffix(line, "\r")
}

// readFirstLine returns an empty line if the file cannot be read.
func readFirstLine(path string) []byte {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	beginning, _ := io.ReadAll(io.LimitReader(file, 256)) // the kernel reads no more
	line, _, _ := bytes.Cut(beginning, []byte("\n"))
	return line
}
