package report_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/advice"
	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

var terminal = screen.Screen{Width: 80, Height: 24}

// newIncident returns a status in which each text is a unique word, such as <step-0-1>.
func newIncident(causes, warnings int) *diagnosis.Status {
	group := func(text string) diagnosis.Group {
		return diagnosis.Group{Text: text, Status: health.Warning, Nodes: []string{"a"}, Since: atMinute(0), Runbook: "disk"}
	}
	s := &diagnosis.Status{Node: "a", Time: atMinute(1), Status: health.Warning}
	for i := range causes {
		c := diagnosis.Cause{Group: group(fmt.Sprintf("<cause-%d>", i))}
		c.Avoid = fmt.Sprintf("<careful-%d>", i) + strings.Repeat(" word", 30)
		for j := range 12 {
			c.Next = append(c.Next, advice.Step{Text: fmt.Sprintf("<step-%d-%d>", i, j), Command: "true"})
			c.Effects = append(c.Effects, group(fmt.Sprintf("<effect-%d-%d>", i, j)))
		}
		s.Causes = append(s.Causes, c)
	}
	for i := range warnings {
		g := group(fmt.Sprintf("<warning-%d>", i) + strings.Repeat(" word", 30))
		g.Remedy = fmt.Sprintf("<remedy-%d>", i)
		s.Unexplained = append(s.Unexplained, g)
	}
	return s
}

func TestWhatIsShown(t *testing.T) {
	for name, test := range map[string]struct {
		status *diagnosis.Status
		screen screen.Screen
		want   []string
	}{
		"a pipe gets everything":                 {newIncident(5, 20), screen.Screen{}, []string{"<step-4-11>", "<effect-4-11>", "<warning-19>", "<remedy-19>"}},
		"the next cause comes before more steps": {newIncident(2, 0), terminal, []string{"<careful-0>", "<step-0-0>", "<cause-1>", "<careful-1>", "This is not all."}},
		"omitted causes are counted":             {newIncident(9, 0), terminal, []string{"<step-0-0>", "3 of 9 causes."}},
		"each warning gets its advice":           {newIncident(0, 2), terminal, []string{"<remedy-0>", "<remedy-1>"}},
	} {
		t.Run(name, func(t *testing.T) {
			text := report.TextFor(test.status, test.screen)
			for _, want := range test.want {
				if !strings.Contains(text, want) {
					t.Errorf("%s is missing:\n%s", want, text)
				}
			}
		})
	}
}

// At every height the text fits, and advice is shown only with its problem and its warning.
func TestNothingIsShownOutOfContext(t *testing.T) {
	needs := map[string]string{
		"<remedy-0>":   "<warning-0>",
		"<remedy-4>":   "<warning-4>",
		"<careful-1>":  "<cause-1>",
		"<step-1-0>":   "<careful-1>",
		"<step-0-1>":   "<step-0-0>",
		"<effect-1-0>": "<cause-1>",
	}
	for height := 2; height < 150; height++ {
		text := report.TextFor(newIncident(2, 5), screen.Screen{Width: 80, Height: height})
		if strings.Count(text, "\n") >= height {
			t.Fatalf("%d rows leave none for the prompt:\n%s", height, text)
		}
		for shown, needed := range needs {
			if strings.Contains(text, shown) && !strings.Contains(text, needed) {
				t.Fatalf("%d rows: %s without %s:\n%s", height, shown, needed, text)
			}
		}
	}
}

// At every height, the notice is there if and only if more is missing than what is not covered.
func TestNoticeOfOmissionIsTrue(t *testing.T) {
	s := newIncident(2, 2)
	s.Coverage.Text = "Not covered: etcd."
	s.Problems = []diagnosis.Problem{{Result: health.Result{Reason: "<first>"}}, {Result: health.Result{Reason: "<second>"}}}
	measured := []report.Measurement{{Text: "<usage>"}, {Text: "<latency>"}}
	for name, write := range map[string]func(screen.Screen) string{
		"cluster": func(to screen.Screen) string { return report.TextFor(s, to) },
		"node":    func(to screen.Screen) string { return report.ResultsTextFor(s, measured, to) },
	} {
		whole := strings.Replace(write(screen.Screen{Width: 80}), s.Coverage.Text, "", 1)
		for height := 2; height < 150; height++ {
			text := write(screen.Screen{Width: 80, Height: height})
			isMissing := func(line string) bool { return !strings.Contains(text, line) }
			isIncomplete := slices.ContainsFunc(strings.Split(whole, "\n"), isMissing)
			if strings.Contains(text, "| less") != isIncomplete || strings.Count(text, "\n") >= height {
				t.Fatalf("%s, %d rows:\n%s", name, height, text)
			}
		}
	}
}
