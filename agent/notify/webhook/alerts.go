package webhook

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/grapevine-mesh/grapevine/agent/notify/alert"
)

// adoptAlerts adds alerts that only other nodes have seen. A receiver knows that they began, so this node may have to
// send their end.
func (s *Sender) adoptAlerts(now time.Time) {
	for _, r := range s.receivers {
		for id, t := range r.told {
			if !t.needsMessage() || s.alerts[id] != nil {
				continue
			}
			labels := id.Labels()
			s.alerts[id] = &alert.Episode{
				Alert:    alert.Alert{Labels: labels, Annotations: model.LabelSet{"summary": alert.Summary(labels)}},
				CauseID:  string(labels["cause"]),
				StartsAt: now,
				ID:       id,
				SeenAt:   now,
			}
		}
	}
}

// needsMessage reports whether a receiver has to get another message about an alert.
func (s *Sender) needsMessage(a *alert.Episode) bool {
	return slices.ContainsFunc(s.receivers, func(r *receiver) bool { return r.told[a.ID].needsMessage() })
}

// groupByCause returns the alerts of each cause. What began first comes first.
func groupByCause(all alert.Tracker) [][]*alert.Episode {
	byCause := map[string][]*alert.Episode{}
	for _, a := range all {
		byCause[a.CauseID] = append(byCause[a.CauseID], a)
	}
	groups := slices.Collect(maps.Values(byCause))
	for _, alerts := range groups {
		slices.SortFunc(alerts, compareAlerts)
	}
	slices.SortFunc(groups, func(a, b []*alert.Episode) int { return compareAlerts(a[0], b[0]) })
	return groups
}

func compareAlerts(a, b *alert.Episode) int {
	return cmp.Or(a.StartsAt.Compare(b.StartsAt), cmp.Compare(a.Place().Node, b.Place().Node), cmp.Compare(a.ID, b.ID))
}
