package page

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// survey finds in all paths of a network what a person would see in their picture.
type survey struct {
	view  *clusterview.View
	zones []string            // sorted
	nodes map[string][]string // by zone
	zone  map[string]string   // by node

	to         map[string]*pathCount // by node
	from       map[string]*pathCount // by node
	pairs      map[[2]string]*zonePair
	lossy      []path    // the worst first
	roundTrips []float64 // sorted
}

// pathCount is what several paths have in common.
type pathCount struct {
	Paths  int           `json:"paths"`
	Lossy  int           `json:"lossy"` // how many of them lose packets
	Status health.Status `json:"status"`

	leastLoss float64
	mostLoss  float64
}

func (c *pathCount) add(p *path) {
	if c.Paths == 0 {
		c.leastLoss = p.Loss
	}
	c.leastLoss = min(c.leastLoss, p.Loss)
	c.mostLoss = max(c.mostLoss, p.Loss)
	c.Paths++
	if p.Loss > 0 {
		c.Lossy++
	}
	c.Status = health.Worse(c.Status, p.Mark())
}

// isBad reports whether all paths lose packets. One alone proves nothing.
func (c *pathCount) isBad() bool { return c != nil && c.Paths > 1 && c.Lossy == c.Paths }

// isDead reports whether no packet arrives on any path.
func (c *pathCount) isDead() bool { return c.isBad() && c.leastLoss >= 1 }

// zonePair is all paths from one zone to another.
type zonePair struct {
	From string `json:"from"`
	To   string `json:"to"`
	pathCount
	Median float64 `json:"median"` // of the round trips, in seconds
	IsSlow bool    `json:"is_slow"`

	roundTrips []float64
}

// Time is the usual time to answer.
func (z *zonePair) Time() string {
	if z.Median == 0 {
		return "no answer"
	}
	return shortSeconds(z.Median)
}

func newSurvey(view *clusterview.View, paths []path) *survey {
	s := &survey{
		view:  view,
		nodes: map[string][]string{},
		zone:  map[string]string{},
		to:    map[string]*pathCount{},
		from:  map[string]*pathCount{},
		pairs: map[[2]string]*zonePair{},
	}
	for i := range view.Nodes {
		n := &view.Nodes[i]
		zone := n.Member.Tags["zone"]
		s.nodes[zone] = append(s.nodes[zone], n.Name)
		s.zone[n.Name] = zone
	}
	s.zones = slices.Sorted(maps.Keys(s.nodes))
	for i := range paths {
		s.add(&paths[i])
	}
	slices.SortFunc(s.lossy, compareLossyPaths)
	usual := median(s.roundTrips)
	for _, pair := range s.pairs {
		pair.Median = median(pair.roundTrips)
		pair.IsSlow = pair.Median > slowFactor*usual
	}
	return s
}

func (s *survey) add(p *path) {
	ends := [2]string{s.zone[p.From], s.zone[p.To]}
	if s.pairs[ends] == nil {
		s.pairs[ends] = &zonePair{From: ends[0], To: ends[1]}
	}
	if s.from[p.From] == nil {
		s.from[p.From] = &pathCount{}
	}
	if s.to[p.To] == nil {
		s.to[p.To] = &pathCount{}
	}
	pair := s.pairs[ends]
	pair.add(p)
	s.from[p.From].add(p)
	s.to[p.To].add(p)
	if p.Loss > 0 {
		s.lossy = append(s.lossy, *p)
	}
	if p.Loss < 1 {
		pair.roundTrips = append(pair.roundTrips, p.RoundTrip)
		s.roundTrips = append(s.roundTrips, p.RoundTrip)
	}
}

func (s *survey) isBad(node string) bool { return s.to[node].isBad() || s.from[node].isBad() }

// mostProbed is how many others a node probes.
func (s *survey) mostProbed() (most int) {
	for _, count := range s.from {
		most = max(most, count.Paths)
	}
	return most
}

func (s *survey) zonePairs() (pairs []zonePair) {
	for _, pair := range s.pairs {
		pairs = append(pairs, *pair)
	}
	slices.SortFunc(pairs, func(a, b zonePair) int { return strings.Compare(a.From+" "+a.To, b.From+" "+b.To) })
	return pairs
}

// facts are the numbers behind the picture.
func (s *survey) facts() string {
	if len(s.roundTrips) == 0 {
		return "There are no answers."
	}
	return fmt.Sprintf("Half of all answers take less than %s, the slowest one %s.", shortSeconds(median(s.roundTrips)), shortSeconds(s.roundTrips[len(s.roundTrips)-1]))
}
