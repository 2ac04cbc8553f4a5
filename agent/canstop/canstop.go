// Package canstop answers whether nodes may go down without an outage of the control plane or of cluster DNS.
// A Gate collects the state of the nodes that matter, and Judge decides. Only what is known to work counts.
package canstop

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/namelist"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// Question asks whether some nodes may be down at the same time.
type Question struct {
	Nodes  []string // names in the mesh or in Kubernetes
	Accept []Risk
}

const (
	maxNodes = 100 // of one question
	maxName  = 253 // bytes, as in Kubernetes
	maxText  = 400 // bytes of a reason, parts of which come from other nodes
	maxNamed = 5   // nodes in a sentence
)

// ParseQuestion reads what a user has written. Each value may be a list.
func ParseQuestion(nodes, accept []string) (q Question, _ error) {
	q.Nodes = distinct(namelist.SplitNodes(strings.Join(nodes, "\n")))
	// An empty value, as of a variable that is not set, must not lead to an answer about other nodes.
	onlySeparators := len(nodes) > 0 && len(q.Nodes) == 0
	if onlySeparators || slices.ContainsFunc(nodes, isBlank) {
		return q, errors.New(`"" is not the name of a node`)
	}
	for _, name := range q.Nodes {
		if name == "" || len(name) > maxName {
			return q, fmt.Errorf("%q is not the name of a node", text.Clip(name, 40))
		}
	}
	if len(q.Nodes) > maxNodes {
		return q, fmt.Errorf("%d nodes are too many: ask about at most %d", len(q.Nodes), maxNodes)
	}
	for _, word := range distinct(namelist.Split(strings.Join(accept, "\n"))) {
		if !slices.Contains(Risks(), word) {
			return q, fmt.Errorf("cannot accept %q: only %s", text.Clip(word, 40), strings.Join(Risks(), ", "))
		}
		q.Accept = append(q.Accept, Risk(word))
	}
	return q, nil
}

func isBlank(value string) bool { return strings.TrimSpace(value) == "" }

func distinct(words []string) []string { return slices.Compact(slices.Sorted(slices.Values(words))) }

// Kind is a reason for programs.
type Kind string

// The kinds of reasons.
const (
	Quorum             Kind = "quorum"               // etcd has no quorum, or would lose it
	LastInstance       Kind = "last-instance"        // no other instance of a component is ready
	Degraded           Kind = "degraded"             // another part of the control plane is down, cordoned or catching up
	Partition          Kind = "partition"            // the answering node does not reach a part of the cluster
	NoData             Kind = "no-data"              // data are missing or too old
	UnknownNode        Kind = "unknown-node"         // no agent has the name
	ControlPlaneOutage Kind = "control-plane-outage" // the control plane is too small to lose any node, or is reached only through it
	DNSOutage          Kind = "dns-outage"           // no other node has a ready server of cluster DNS
)

// Risk is what a question may accept. Each reason that can last in a healthy cluster has one.
type Risk string

// The risks.
const (
	ControlPlaneRisk = Risk(ControlPlaneOutage)
	DNSRisk          = Risk(DNSOutage)
	// SingleInstance accepts these two outages only if no other node runs an API server, or cluster DNS.
	SingleInstance Risk = "single-instance"
	Cordoned       Risk = "cordoned"  // another control plane node is cordoned, and the time of the cordon is unknown
	Learner        Risk = "learner"   // etcd has a member that does not vote
	Unchecked      Risk = "unchecked" // no agent checks a part of the control plane

	noRisk Risk = "" // the reason ends by waiting, or with a repair
)

// Risks returns the names of all risks.
func Risks() []string {
	return []string{string(SingleInstance), string(ControlPlaneRisk), string(DNSRisk), string(Cordoned), string(Learner), string(Unchecked)}
}

// Reason is a reason not to stop the nodes.
type Reason struct {
	Kind   Kind   `json:"kind"`
	Text   string `json:"text"`
	Accept Risk   `json:"accept,omitempty"` // with which a question accepts it
}

func (r Reason) isOutage() bool { return r.Kind == ControlPlaneOutage || r.Kind == DNSOutage }

// risk also reads the reasons of version 0.3.0, which lack Accept.
func (r Reason) risk() Risk {
	if r.isOutage() {
		return Risk(r.Kind)
	}
	return r.Accept
}

// Answer is the answer to a Question.
type Answer struct {
	CanStop  bool     `json:"can_stop"`
	Nodes    []string `json:"nodes"`
	Reasons  []Reason `json:"reasons"`            // empty if the answer is yes
	Accepted []Reason `json:"accepted,omitempty"` // reasons that the question accepts
	Notes    []string `json:"notes,omitempty"`    // of a yes: what remains, and what was not checked
}

// Headline returns the answer without its reasons.
func (a *Answer) Headline() string {
	nodes := text.Clip(text.List(a.Nodes, maxNamed), maxText)
	if a.CanStop {
		return "YES: " + nodes + " may go down"
	}
	return "NO: " + nodes + " must not go down now"
}

// Details returns the lines below the headline. acceptOption is how the reader accepts an outage, such as "--accept".
func (a *Answer) Details(acceptOption string) (lines []string) {
	var risks []string
	for _, r := range a.Reasons {
		lines = append(lines, r.Text)
		risks = append(risks, string(r.risk()))
	}
	for _, r := range a.Accepted {
		lines = append(lines, "accepted: "+r.Text)
		risks = append(risks, string(r.risk()))
	}
	mustWait := slices.Contains(risks, string(noRisk))
	if !a.CanStop && !mustWait {
		what := "risk"
		if slices.ContainsFunc(a.Reasons, Reason.isOutage) {
			what = "outage"
		}
		lines = append(lines, "to accept this "+what+", add "+acceptOption+"="+strings.Join(distinct(risks), ","))
	}
	lines = append(lines, a.Notes...)
	for i := range lines {
		lines[i] = text.Clip(lines[i], maxText)
	}
	return lines
}
