package probe

import (
	"strings"
	"testing"
	"testing/iotest"
)

func TestLongLinesAreSkipped(t *testing.T) {
	for _, length := range []int{maxLine, maxLine + 1, 3 * maxLine} {
		long := strings.Repeat("x", length)
		for _, body := range []string{"a\n" + long + "\nb\n", long + "\na\nb\n" + long + "x"} {
			kept, err := readLines(iotest.DataErrReader(strings.NewReader(body)), func([]byte) bool { return true })
			if string(kept) != "a\nb\n" || err != nil {
				t.Errorf("a line of %d bytes: got %.20q, %v", length, kept, err)
			}
		}
	}
}
