package web

import (
	"context"
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/history"
)

// hangingHistory is on a disk that does not respond until it is repaired.
type hangingHistory struct{ repaired chan struct{} }

func (h hangingHistory) Read(context.Context, history.Query) (json.RawMessage, error) {
	<-h.repaired
	return json.RawMessage("[]"), nil
}

// Pages answer while the disk hangs, and only the first one waits for it.
func TestPagesWithHangingDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := hangingHistory{make(chan struct{})}
		s := &server{past: pastReader{history: disk}}
		begin := time.Now()
		for range 10 {
			if s.recentPast(t.Context()) != nil {
				t.Error("there are events")
			}
		}
		if took := time.Since(begin); took != usualPastWait {
			t.Errorf("ten pages have waited %v", took)
		}
		close(disk.repaired)
		synctest.Wait()
		if s.recentPast(t.Context()) == nil {
			t.Error("the events are not read when the disk is repaired")
		}
	})
}
