package logging_test

import (
	"io"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/base/logging"
)

// Nobody reads standard error for a while, for example because the disk with the logs has failed.
func TestQueueDoesNotBlock(t *testing.T) {
	reader, writer := io.Pipe()
	q := logging.NewQueue(writer, logging.JSON)
	for range 5000 {
		if _, err := io.WriteString(q, "line\n"); err != nil {
			t.Fatal(err)
		}
	}
	read := make(chan string)
	go func() {
		text, _ := io.ReadAll(reader)
		read <- string(text)
	}()
	q.Close()
	_ = writer.Close()
	if log := <-read; strings.Count(log, "line\n") < 1000 || !strings.Contains(log, `"msg":"log lines were dropped`) {
		t.Errorf("the log has %d lines and ends with %q", strings.Count(log, "\n"), log[max(0, len(log)-200):])
	}
}
