package report

import (
	"slices"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/advice"
	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestLastErrorIsTextOnTheFirstScreen(t *testing.T) {
	long := strings.Repeat("word ", 55)
	cause := diagnosis.Cause{Next: slices.Repeat([]advice.Step{{Text: long}}, 4)}
	cause.Details = long
	cause.Log = &diagnosis.LastError{LogLine: health.LogLine{Text: long + "\x1b[2J reason"}}
	got := TextFor(&diagnosis.Status{Causes: slices.Repeat([]diagnosis.Cause{cause}, 4)}, screen.Screen{Width: 80, Height: 24})
	if !strings.Contains(got, "reason") || strings.Contains(got, "\x1b[2J") {
		t.Errorf("%q", got)
	}
}

func TestEvidenceIsAlignedBelowTheHeadline(t *testing.T) {
	logged := func(node, text string) diagnosis.LastError {
		return diagnosis.LastError{LogLine: health.LogLine{Source: "kubelet.service", Text: text}, Node: node}
	}
	g := diagnosis.Group{
		Text: "kubelet does not answer", Details: "connection refused", Nodes: []string{"a", "b"}, Status: health.Critical,
		Log:       new(logged("a", "failed to parse kubelet flag: unknown flag: --max-pod")),
		OtherLogs: []diagnosis.LastError{logged("b", "swap is on")},
	}
	const evidence = `Error:     failed to parse kubelet flag: unknown flag: --max-pod (in
           kubelet.service on a)
Error:     swap is on (in kubelet.service on b)
`
	to := screen.Screen{Width: 80, Height: 24}
	indented := "  " + strings.ReplaceAll(strings.TrimSuffix(evidence, "\n"), "\n", "\n  ") + "\n"
	onB := diagnosis.Problem{Node: "b", Result: health.Result{Log: &g.OtherLogs[0].LogLine}}
	event := history.Event{Kind: history.Cause, Text: g.Text, Log: g.Log, OtherLogs: g.OtherLogs}
	effect := history.Event{Kind: history.Result, Check: "lease", Text: "x", Log: new(logged("c", "swap is on"))}
	for name, test := range map[string]struct{ got, want string }{
		"cause":    {TextFor(&diagnosis.Status{Causes: []diagnosis.Cause{{Group: g}}}, to), "CAUSE: kubelet does not answer: connection refused\n" + evidence + "On a and b"},
		"no cause": {TextFor(&diagnosis.Status{Status: g.Status, Unexplained: []diagnosis.Group{g}}, to), "connection refused\n" + evidence},
		"beside a cause": {
			TextFor(&diagnosis.Status{Causes: make([]diagnosis.Cause, 1), Unexplained: []diagnosis.Group{g}}, to),
			"a, b\n" + indented,
		},
		"node": {
			ResultsTextFor(&diagnosis.Status{Causes: []diagnosis.Cause{{Group: g}}, Problems: []diagnosis.Problem{onB}}, nil, to),
			"connection refused\n" + evidence + "On a and b",
		},
		"node without a cause": {
			ResultsTextFor(&diagnosis.Status{Problems: []diagnosis.Problem{onB}}, nil, to), "\n  Error:     swap is on (in kubelet.service on b)\n",
		},
		"history": {History(to, []history.Event{event, effect}), "kubelet does not answer\n" + indented},
	} {
		if !strings.Contains(test.got, test.want) || strings.Count(test.got, "swap is on") != 1 {
			t.Errorf("%s:\n%s", name, test.got)
		}
	}
}

func TestShortScreenKeepsTheReasonOfTheSecondCause(t *testing.T) {
	long := strings.Repeat("word ", 50)
	first := diagnosis.Cause{Why: long[:90], Next: slices.Repeat([]advice.Step{{Text: "Do this", Command: "true"}}, 4)}
	first.Log = &diagnosis.LastError{LogLine: health.LogLine{Text: long[:100] + "first reason"}}
	first.Hints.Changes = make([]diagnosis.ChangeHint, 3)
	first.Hints.Differences = make([]diagnosis.DifferenceHint, 2)
	withDetails := diagnosis.Cause{Group: diagnosis.Group{Details: long + "quota"}}
	withError := first
	withError.Log = &diagnosis.LastError{LogLine: health.LogLine{Text: long + "quota"}}
	for _, second := range []diagnosis.Cause{withDetails, withError} {
		got := TextFor(&diagnosis.Status{Causes: []diagnosis.Cause{first, second}}, screen.Screen{Width: 80, Height: 24})
		for _, want := range []string{"first reason", "quota", "1. Do this", notAll} {
			if !strings.Contains(got, want) {
				t.Errorf("%s is missing:\n%s", want, got)
			}
		}
	}
}

func TestCoverageIsLeftOutWithoutNotice(t *testing.T) {
	s := &diagnosis.Status{Causes: []diagnosis.Cause{{Next: []advice.Step{{Text: "Do this"}}}}}
	rows := height(TextFor(s, screen.Screen{Width: 80})) + 1
	s.Coverage.Text = "Not covered: etcd."
	got := TextFor(s, screen.Screen{Width: 80, Height: rows})
	if !strings.Contains(got, "Do this") || strings.Contains(got, "Not covered") || strings.Contains(got, notAll) {
		t.Error(got)
	}
}
