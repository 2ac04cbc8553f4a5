package page

import (
	"fmt"
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// slowFactor is how much slower than usual a zone is that gets a mark.
const slowFactor = 10

// finding is something that the picture shows, in words.
type finding struct {
	Status health.Status `json:"status"`
	Text   string        `json:"text"`
	Node   string        `json:"node,omitempty"` // to look at first
}

// maxFindings is how many sentences are above the picture.
const maxFindings = 6

// findings returns the worst first.
func (s *survey) findings() []finding {
	var all []finding
	lost := s.view.Partition.OtherSide
	if len(lost) > 0 {
		all = append(all, finding{Status: health.Critical, Text: fmt.Sprintf("%d of %d nodes became unreachable at the same time", len(lost), len(s.view.Nodes))})
	}
	explained := map[string]bool{} // nodes of which everything is said
	for i := range s.view.Nodes {
		n := &s.view.Nodes[i]
		isLost := slices.Contains(lost, n.Name)
		explained[n.Name] = isLost || !n.Up || s.isBad(n.Name)
		switch {
		case isLost:
		case !n.Up:
			all = append(all, finding{Status: health.Unknown, Text: "No data arrives from " + n.Name, Node: n.Name})
		case s.isBad(n.Name):
			all = append(all, s.findingAbout(n.Name))
		}
	}
	for _, zone := range s.zones {
		if f, isSlow := s.slowZone(zone); isSlow {
			all = append(all, f)
		}
	}
	for i := range s.lossy {
		if p := &s.lossy[i]; !explained[p.From] && !explained[p.To] {
			all = append(all, findingOfPath(p))
		}
	}
	slices.SortStableFunc(all, func(a, b finding) int { return b.Status.Compare(a.Status) })
	if len(all) > maxFindings {
		others := finding{Status: all[maxFindings-1].Status, Text: fmt.Sprintf("and %d more, as the picture shows", len(all)-maxFindings+1)}
		all = append(all[:maxFindings-1], others)
	}
	return all
}

func findingOfPath(p *path) finding {
	f := finding{Status: p.Mark(), Text: fmt.Sprintf("%s does not reach %s", p.From, p.To), Node: p.From}
	if p.Loss < 1 {
		f.Text = fmt.Sprintf("%s loses %s of its packets to %s", p.From, text.Percent(p.Loss), p.To)
	}
	return f
}

// findingAbout says what is wrong with all paths to a node, or with all from it.
func (s *survey) findingAbout(node string) finding {
	to := s.to[node]
	from := s.from[node]
	f := finding{Node: node}
	switch {
	case to.isBad() && from.isBad():
		f.Status = health.Worse(to.Status, from.Status)
		f.Text = fmt.Sprintf("%s loses packets from and to all others, up to %s", node, text.Percent(max(to.mostLoss, from.mostLoss)))
		if to.isDead() && from.isDead() {
			f.Text = node + " reaches nobody, and nobody reaches it"
		}
	case to.isBad():
		f.Status = to.Status
		f.Text = fmt.Sprintf("All %d nodes that ask %s lose packets, up to %s", to.Paths, node, text.Percent(to.mostLoss))
		if to.isDead() {
			f.Text = fmt.Sprintf("%s answers none of the %d nodes that ask it", node, to.Paths)
		}
	default:
		f.Status = from.Status
		f.Text = fmt.Sprintf("%s loses packets to all %d nodes that it asks, up to %s", node, from.Paths, text.Percent(from.mostLoss))
		if from.isDead() {
			f.Text = fmt.Sprintf("%s gets no answer from any of the %d nodes that it asks", node, from.Paths)
		}
	}
	return f
}

// slowZone reports whether a zone is slow in both directions with all others.
func (s *survey) slowZone(zone string) (f finding, isSlow bool) {
	var here, elsewhere []float64
	for ends, pair := range s.pairs {
		isHere := ends[0] == zone || ends[1] == zone
		switch {
		case ends[0] == ends[1] || pair.Median == 0:
		case !isHere:
			elsewhere = append(elsewhere, pair.roundTrips...)
		case !pair.IsSlow:
			return f, false
		default:
			here = append(here, pair.roundTrips...)
		}
	}
	if len(here) == 0 || len(elsewhere) == 0 {
		return f, false
	}
	f.Status = health.Warning
	f.Text = fmt.Sprintf("%s is slow: between it and other zones answers take %s, and %s elsewhere", zone, shortSeconds(median(here)), shortSeconds(median(elsewhere)))
	return f, true
}
