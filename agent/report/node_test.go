package report_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/collectors"
)

// Who asks about a faulty node learns what the status of the cluster says about it.
func TestNodeHasItsCausesAndSteps(t *testing.T) {
	incidents, err := filepath.Glob("../diagnosis/testdata/incidents/*.json")
	if err != nil || len(incidents) == 0 {
		t.Fatal("no incidents: ", err)
	}
	for _, file := range incidents {
		if strings.HasSuffix(file, ".expect.json") {
			continue
		}
		t.Run(filepath.Base(file), func(t *testing.T) {
			data, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			var s diagnosis.Status
			if err := json.Unmarshal(data, &s); err != nil {
				t.Fatal(err)
			}
			diagnosis.New(collectors.Faults()).Diagnose(&s)
			for _, c := range s.Causes {
				want := []string{"CAUSE: " + c.Text, c.Avoid}
				for _, step := range c.Next {
					want = append(want, step.Text, step.Command)
				}
				expectOnNodes(t, &s, &c.Group, want)
			}
			unknown, _ := s.SplitUnexplained()
			for _, g := range unknown {
				expectOnNodes(t, &s, &g, []string{"NO CAUSE KNOWN: " + g.Text, g.Remedy})
			}
		})
	}
}

// expectOnNodes looks for texts and for the evidence of a group in the status of each of its nodes.
func expectOnNodes(t *testing.T, s *diagnosis.Status, g *diagnosis.Group, want []string) {
	t.Helper()
	for _, e := range g.Evidence() {
		want = append(want, e.Sentence())
	}
	for _, node := range g.Places() {
		ofNode, isKnown := s.OfNode(node)
		if !isKnown { // it has no agent
			continue
		}
		text := report.ResultsText(&ofNode)
		for _, part := range want {
			if !strings.Contains(text, part) {
				t.Errorf("%s lacks %q:\n%s", node, part, text)
			}
		}
		if first := report.ResultsTextFor(&ofNode, nil, terminal); len(ofNode.Causes) > 0 && !strings.Contains(first, "\n1. ") {
			t.Errorf("the screen of %s has no step:\n%s", node, first)
		}
	}
}
