package webhook

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/history"
)

// An agent that leaves takes its results with it. That repairs nothing.
func TestOnlyAConfirmedEndIsCalledResolved(t *testing.T) {
	now := time.Now()
	for hasVanished, want := range map[bool]string{false: "RESOLVED: ", true: "NO LONGER REPORTED: "} {
		a := exampleAlert(t)
		stay := history.Stay{Node: a.Place().Node, From: a.StartsAt, To: now.Add(-time.Minute), Vanished: hasVanished}
		r := &receiver{past: func(context.Context, time.Time) []history.Event {
			return []history.Event{{Kind: history.Cause, ID: a.CauseID, Stays: []history.Stay{stay}}}
		}}
		news := r.withRecordedEnds(t.Context(), []alertNews{{a, true}}, now)
		sent := newMessage(news, exampleOrigin).Alerts[0]
		if _, isInDoubt := sent.Annotations[unconfirmed]; isInDoubt != hasVanished || !sent.EndsAt.Equal(stay.To) {
			t.Errorf("vanished: %v; the message has %+v", hasVanished, sent)
		}
		if title := describeEnd(news).Title; !strings.HasPrefix(title, want) {
			t.Errorf("the title is %q, want %q", title, want)
		}
	}
}
