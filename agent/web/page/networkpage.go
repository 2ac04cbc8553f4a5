package page

import (
	"cmp"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const (
	maxMatrixNodes = 40 // of more, zones are shown
	maxNumberNodes = 12 // of more, a path is a square instead of a number
	maxLossyPaths  = 60 // that are listed
)

// Network shows who reaches whom. In a large cluster, a node that does not have the metrics of all nodes gets it
// from one that has.
type Network struct {
	IsPods    bool          `json:"is_pods"`    // the network of the pods instead of that of the nodes
	NodeCount int           `json:"node_count"` // in the cluster
	Probed    int           `json:"probed"`     // how many others a node probes
	Findings  []finding     `json:"findings"`   // what a person would see in the picture, the worst first
	Facts     string        `json:"facts"`      // the numbers behind the picture
	Zones     []networkZone `json:"zones"`
	Between   []zonePair    `json:"between"`         // the paths between zones
	Lossy     []path        `json:"lossy"`           // the worst first
	Paths     []path        `json:"paths,omitempty"` // all of them, if they fit into a matrix

	Holders     []holderRow `json:"holders,omitempty"`      // of virtual addresses, which are in the network of the nodes
	MoreHolders int         `json:"more_holders,omitempty"` // the nodes that are left out
}

// networkPage is a Network with what the templates need.
type networkPage struct {
	*Network
	byEnds map[[2]string]*path
}

// networkZone is a zone with its nodes.
type networkZone struct {
	Name  string        `json:"name"`
	Count int           `json:"count"`
	Nodes []networkNode `json:"nodes,omitempty"` // if they fit into a matrix
}

// networkNode is a node in the matrix.
type networkNode struct {
	Name  string `json:"name"`
	IsBad bool   `json:"is_bad"` // all paths to it or from it lose packets
}

// UnknownNetwork returns what the page shows if asking another node for the Network has failed.
func UnknownNetwork(pods bool, err error) *Network {
	return &Network{IsPods: pods, Findings: []finding{{
		Status: health.Unknown,
		Text:   "No node that has the metrics of all nodes answers: " + err.Error(),
	}}}
}

// NewNetwork returns what the page shows of a view with the metrics of all nodes.
func NewNetwork(view *clusterview.View, pods bool) *Network {
	n := nodeNetwork
	if pods {
		n = podNetwork
	}
	paths := n.paths(view)
	survey := newSurvey(view, paths)
	page := &Network{
		IsPods:    pods,
		NodeCount: len(view.Nodes),
		Probed:    survey.mostProbed(),
		Findings:  survey.findings(),
		Facts:     survey.facts(),
		Between:   survey.zonePairs(),
		Lossy:     survey.lossy[:min(maxLossyPaths, len(survey.lossy))],
	}
	isMatrix := len(view.Nodes) <= maxMatrixNodes
	for _, zone := range survey.zones {
		z := networkZone{Name: zone, Count: len(survey.nodes[zone])}
		if isMatrix {
			for _, name := range survey.nodes[zone] {
				z.Nodes = append(z.Nodes, networkNode{Name: name, IsBad: survey.isBad(name)})
			}
		}
		page.Zones = append(page.Zones, z)
	}
	if isMatrix {
		page.Paths = paths
	}
	if !pods {
		page.Holders, page.MoreHolders = holderRows(view)
	}
	return page
}

// IsMatrix reports whether the page has a row and a column for each node.
func (p *networkPage) IsMatrix() bool { return len(p.Zones) > 0 && len(p.Zones[0].Nodes) > 0 }

// HasNumbers reports whether there is room for times in the matrix.
func (p *networkPage) HasNumbers() bool { return p.NodeCount <= maxNumberNodes }

// IsSparse reports whether some paths are not probed.
func (p *networkPage) IsSparse() bool { return p.Probed < p.NodeCount-1 }

func newNetworkPage(network *Network) *networkPage {
	p := &networkPage{Network: network, byEnds: map[[2]string]*path{}}
	for i := range p.Paths {
		found := &p.Paths[i]
		p.byEnds[[2]string{found.From, found.To}] = found
	}
	return p
}

// Path returns the path between two nodes; nil: it is not probed.
func (p *networkPage) Path(from, to string) *path { return p.byEnds[[2]string{from, to}] }

// ZonePair returns the paths from one zone to another; nil: none is probed.
func (p *networkPage) ZonePair(from, to string) *zonePair {
	for i := range p.Between {
		if pair := &p.Between[i]; pair.From == from && pair.To == to {
			return pair
		}
	}
	return nil
}

// Headline is the answer to the question whether all nodes reach each other.
func (p *networkPage) Headline() string {
	switch {
	case len(p.Findings) > 0:
		return p.Findings[0].Text
	case p.NodeCount == 1:
		return "There is no other node yet"
	case p.Probed == 0:
		return "No node probes others in this network"
	case p.IsSparse():
		return "Every node reaches its neighbours"
	}
	return "All nodes reach each other"
}

// Worst is the status of the headline.
func (p *networkPage) Worst() health.Status {
	switch {
	case len(p.Findings) > 0:
		return p.Findings[0].Status
	case p.Probed == 0:
		return health.Unknown
	}
	return health.OK
}

// First is the node to look at first; may be empty.
func (p *networkPage) First() string {
	if len(p.Findings) > 0 {
		return p.Findings[0].Node
	}
	return ""
}

// text is the page for a terminal: what is wrong, and all paths that lose packets.
func (p *networkPage) text() string {
	var b strings.Builder
	b.WriteString(p.Headline() + "\n")
	for _, f := range p.Findings[min(1, len(p.Findings)):] {
		b.WriteString(f.Text + "\n")
	}
	b.WriteString(p.Facts + "\n")
	for i := range p.Lossy {
		b.WriteString(p.Lossy[i].Title() + "\n")
	}
	for _, row := range p.Holders {
		b.WriteString(cmp.Or(row.Node, "No node") + " holds " + row.Addresses + "\n")
	}
	if p.MoreHolders > 0 {
		b.WriteString("Left out: " + text.Plural(p.MoreHolders, "more node") + " with virtual addresses\n")
	}
	return b.String()
}

// Level is how slow an answer is: below 0.5, 5 and 50 ms, and above. Within a zone, between zones and between regions
// are usually different levels.
func (p *path) Level() int {
	level := 1
	for limit := 0.0005; p.RoundTrip >= limit && level < 4; limit *= 10 {
		level++
	}
	return level
}

// Title describes the path in a sentence.
func (p *path) Title() string { return p.From + " to " + p.To + ": " + p.String() }

func compareLossyPaths(a, b path) int {
	return cmp.Or(cmp.Compare(b.Loss, a.Loss), cmp.Compare(a.To, b.To), cmp.Compare(a.From, b.From))
}

// median returns the middle of some numbers, which it sorts; 0 if there are none.
func median(values []float64) float64 {
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	return values[len(values)/2]
}
