package report

import (
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestHistoryFitsOnTerminal(t *testing.T) {
	const summary = "etcd member etcd-1 at 127.230.90.1:2379 does not respond"
	const reason = summary + ": connection refused"
	events := []history.Event{{Kind: history.Running}}
	for hour, kind := range []string{history.Cause, history.Cause, history.Result, history.Result, history.Result} {
		from := time.Date(2026, 5, 11, hour, 0, 0, 0, time.UTC)
		span := diagnosis.Span{Status: health.Critical, From: from, To: from.Add(time.Minute)}
		events = append(events, history.Event{Span: span, Kind: kind, Check: "etcd", Nodes: []string{"node-1"}, Text: reason, Summary: summary})
	}
	got := History(screen.Screen{Width: 80, Height: 24}, events)
	if !strings.HasPrefix(got, "CAUSES\nMay 11 00:00 - 00:01  critical  etcd on node-1\n") || strings.Count(got, summary+"\n") != 5 || strings.Count(got, "\n") > 15 {
		t.Errorf("on a terminal:\n%s", got)
	}
	if got := History(screen.Screen{}, events); strings.Count(got, reason) != 5 {
		t.Errorf("in a pipe:\n%s", got)
	}
}

// Only an end that a check has found is certain.
func TestEndOfVanishedProblem(t *testing.T) {
	from := time.Date(2026, 5, 11, 9, 0, 0, 0, time.UTC)
	span := diagnosis.Span{From: from, To: from.Add(time.Minute)}
	for name, test := range map[string]struct {
		event history.Event
		want  string
	}{
		"recovered": {history.Event{Span: span}, "09:01:00"},
		"vanished":  {history.Event{Span: span, Vanished: true}, "09:01:00 or later"},
		"renamed":   {history.Event{Span: span, Vanished: true, ReplacedBy: "full-disk"}, "09:01:00"},
	} {
		if _, got := formatSpan(screen.Screen{}, &history.Problem{Event: test.event}); got != test.want {
			t.Errorf("%s: it ends at %q, want %q", name, got, test.want)
		}
	}
}
