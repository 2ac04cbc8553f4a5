package spread

import (
	"bytes"
	"os"
	"testing"
)

// A message of a released version is read whole: written again, it is the same.
func TestReleasedMessage(t *testing.T) {
	for _, version := range []string{"0.1.0", "0.2.0", "0.3.0"} {
		t.Run(version, func(t *testing.T) {
			sent, err := os.ReadFile("../../testdata/v" + version + "/message.bin")
			if err != nil {
				t.Fatal(err)
			}
			m, err := parseMessage(sent)
			if err != nil || len(m.Updates) == 0 || len(m.Objects) == 0 {
				t.Fatalf("%d frames and %d schemas and identities: %v", len(m.Updates), len(m.Objects), err)
			}
			if again := m.encode(); !bytes.Equal(again, sent) {
				t.Errorf("read as %+v, and written as\n%x, not\n%x", m, again, sent)
			}
		})
	}
}
