package webhook

import (
	"context"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/notify/alert"
)

// withRecordedEnds gives the alerts that are over the end that the history has. This node may have noticed it much
// later, after a restart or a partition, or may have taken the alert over from another node.
func (r *receiver) withRecordedEnds(ctx context.Context, news []alertNews, now time.Time) []alertNews {
	hasEnds := slices.ContainsFunc(news, func(a alertNews) bool { return a.isOver })
	if r.past == nil || !hasEnds {
		return news
	}
	events := r.past(ctx, now.Add(-sharedMemory))
	news = slices.Clone(news)
	for i, a := range news {
		stay := lastStay(events, a.Place())
		isOfEarlierTime := stay.To.Before(a.LastDue.Add(-alert.MinAbsence))
		if !a.isOver || stay.To.IsZero() || isOfEarlierTime {
			continue
		}
		corrected := *a.Episode // other receivers use it at the same time
		corrected.SeenAt = stay.To
		isTakenOver := a.Cause == nil && stay.From.Before(a.StartsAt)
		if isTakenOver || a.StartsAt.After(stay.To) {
			corrected.StartsAt = stay.From
		}
		news[i].Episode = withEndNote(corrected, stay)
	}
	return append(news, missedNodes(events, news)...)
}

// unconfirmed is the annotation of an alert that has ended although no check has found it OK again.
const unconfirmed = "unconfirmed"

func withEndNote(e alert.Episode, stay history.Stay) *alert.Episode {
	if stay.Vanished {
		e.Annotations = e.Annotations.Merge(model.LabelSet{unconfirmed: "It may still be broken: an agent has left, or a check was turned off."})
	}
	return &e
}

// missedNodes returns, for the last message about a cause, the nodes that had it only between two messages.
func missedNodes(events []history.Event, news []alertNews) (missed []alertNews) {
	first := slices.MinFunc(news, func(a, b alertNews) int { return a.StartsAt.Compare(b.StartsAt) })
	goesOn := slices.ContainsFunc(news, func(a alertNews) bool { return !a.isOver })
	if goesOn || first.Place().Node == "" {
		return nil
	}
	var nodes []string
	for i := range events {
		if events[i].ID == first.CauseID && events[i].Kind == history.Cause {
			nodes = append(nodes, events[i].Nodes...)
		}
	}
	slices.Sort(nodes)
	for _, node := range slices.Compact(nodes) {
		place := alert.Place{Cause: first.CauseID, Node: node}
		stay := lastStay(events, place)
		isNamed := slices.ContainsFunc(news, func(a alertNews) bool { return a.Place() == place })
		if isNamed || !stay.To.After(first.StartsAt) || len(news)+len(missed) >= maxNamedNodes {
			continue
		}
		labels := first.Labels.Merge(model.LabelSet{"node": model.LabelValue(node)})
		episode := alert.Episode{
			Alert:   alert.Alert{Labels: labels, Annotations: model.LabelSet{"summary": alert.Summary(labels)}},
			CauseID: first.CauseID, StartsAt: stay.From, SeenAt: stay.To,
		}
		missed = append(missed, alertNews{withEndNote(episode, stay), true})
	}
	return missed
}

// lastStay returns the last time at which a cause was in a place. It has no end if there is none, or if one goes on.
func lastStay(events []history.Event, place alert.Place) (last history.Stay) {
	for i := range events {
		if events[i].ID != place.Cause {
			continue
		}
		for _, stay := range events[i].Stays {
			switch {
			case place.Node != "" && place.Node != stay.Node:
			case stay.To.IsZero():
				return stay
			case stay.To.After(last.To):
				last = stay
			}
		}
	}
	return last
}
