package history

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// The error of a second node arrives after the cause is stored. Later both are gone from the status.
func TestCauseKeepsTheErrorsOfAllNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begin := time.Now()
		logged := func(node, text string) diagnosis.LastError {
			return diagnosis.LastError{LogLine: health.LogLine{Source: "log", Text: text}, Node: node}
		}
		ofMany := logged("n0", "unknown flag")
		for i := range 10 * MaxNodes {
			ofMany.Nodes = append(ofMany.Nodes, fmt.Sprint("n", i))
		}
		file := filepath.Join(t.TempDir(), "history.db")
		runFor(t, newHistory(t, file, func() diagnosis.Status {
			g := diagnosis.Group{ID: "kubelet", Nodes: []string{"a", "n0"}, Since: begin}
			if time.Since(begin) < 4*time.Minute {
				g.Log = new(logged("a", "swap is on"))
			}
			if g.Log != nil && time.Since(begin) > 2*time.Minute {
				g.OtherLogs = []diagnosis.LastError{ofMany}
			}
			return diagnosis.Status{Time: time.Now(), Causes: []diagnosis.Cause{{Group: g, Severity: health.Critical}}}
		}), 6*time.Minute)

		events := readAll(t, file, Query{Since: time.Hour})
		cause := events[slices.IndexFunc(events, func(e Event) bool { return e.Kind == Cause })]
		want := []diagnosis.Evidence{
			{Label: diagnosis.LabelError, Text: "swap is on", Source: "in log on a"},
			{Label: diagnosis.LabelError, Text: "unknown flag", Source: "in log on n0"},
		}
		if diff := cmp.Diff(want, cause.Evidence()); diff != "" {
			t.Error(diff)
		}
	})
}
