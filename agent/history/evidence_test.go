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
		file := filepath.Join(t.TempDir(), "history.db")
		runFor(t, newHistory(t, file, func() diagnosis.Status {
			s := diagnosis.Status{Time: time.Now()}
			add := func(node, line string, from time.Duration) {
				p := diagnosis.Problem{Node: node, Result: health.Result{Check: "kubelet", Status: health.Critical, Since: begin}}
				if age := time.Since(begin); age >= from && age < 4*time.Minute {
					p.Log = &health.LogLine{Source: "log", Text: line}
				}
				s.Nodes = append(s.Nodes, diagnosis.Node{Node: node, Up: true})
				s.Problems = append(s.Problems, p)
			}
			add("a", "swap is on", 0)
			for i := range MaxNodes + 1 {
				add(fmt.Sprintf("n%03d", i), "unknown flag", 2*time.Minute)
			}
			diagnosis.New(nil).Diagnose(&s)
			return s
		}), 6*time.Minute)

		events := readAll(t, file, Query{Since: time.Hour})
		cause := events[slices.IndexFunc(events, func(e Event) bool { return e.Kind == Cause })]
		want := []diagnosis.Evidence{
			{Label: diagnosis.LabelError, Text: "swap is on", Source: "in log on a"},
			{Label: diagnosis.LabelError, Text: "unknown flag", Source: "in log on n000"},
		}
		if diff := cmp.Diff(want, cause.Evidence()); diff != "" {
			t.Error(diff)
		}
	})
}
