// Package advice says what to do about a cause: steps whose commands work on the node for which they
// are, as Kubernetes was installed there.
package advice

import (
	"maps"
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// Step is one thing to do.
type Step struct {
	Text    string `json:"text"`              // what to do, and where
	Command string `json:"command,omitempty"` // to be typed there
	// Action is what the step does: undo, fix, start, restart, look or wait. Versions up to 0.3.0 do not have it.
	Action fault.Action `json:"action,omitempty"`
}

// Node is a node on which something is to be done.
type Node struct {
	Name           string
	Address        string // empty: not known
	KubernetesName string // of its Node object; empty: the same as Name
	distro.Installation
}

// Cause is what the advice is about.
type Cause struct {
	Fault   *fault.Kind
	Form    fault.Form
	Subject string
	Nodes   []Node // that have it
	Node    Node   // the one to begin with
	Server  Node   // a node of the control plane that answers; without a name, none is known
	Peer    string // address of the node that Node does not reach; empty: not known
	// EtcdMembers is how many members etcd has; 0: not known.
	EtcdMembers int
	Names       fault.Names // for the blanks in commands
	IsFromAfar  bool        // another node than Node has reported the fault and Names

	// Situations are those that only the whole cluster shows, such as fault.NoQuorum.
	Situations []fault.Situation
	Errors     []Error
	Changes    []Change // the most probable reason first
}

// Error is a line from a log that says why something fails. Its text is shown above the steps.
type Error struct {
	Nodes []Node // that have it
}

// NamesSubject reports whether the steps for a fault are about its subject. Those cannot be taken for
// another fault that blames it.
func NamesSubject(kind *fault.Kind) bool {
	return slices.ContainsFunc(kind.Steps, func(s fault.Step) bool { return ofSubject.MatchString(s.Text + s.Command) })
}

var ofSubject = lazy.MustCompile(`\{(subject|host|namespace|name)\}`)

// For returns what to do about a cause, in this order, and what to avoid.
func For(c *Cause) (steps []Step, avoid string) {
	w := writer{cause: c}
	w.followEvidence()
	// Servers that were only stopped are not gone for good.
	if _, state := c.Names.Service(); c.isIn(fault.NoQuorum) && state != fault.ServiceStopped {
		w.writeAll(lastResorts[c.Node.Installer])
	}
	avoid = c.Fault.Avoid
	for _, situation := range slices.Sorted(maps.Keys(c.Fault.AvoidIf)) {
		if c.isIn(situation) {
			avoid = c.Fault.AvoidIf[situation]
		}
	}
	return w.steps, c.fillText(avoid, &c.Node)
}

// templates returns the steps for the installation and the situation of the cause.
func (c *Cause) templates() []fault.Step {
	var steps []fault.Step
	for _, s := range stepsOn(c.Node.Installer, c.Fault, c.form()) {
		isForOthers := s.If != 0 && !c.isIn(s.If)
		if isForOthers || c.isIn(s.Unless) {
			continue
		}
		if s.DeletesNetworkPod() && c.knowsNetworkPod() {
			s.Command = "kubectl -n NAMESPACE delete pod POD --wait=false"
		}
		steps = append(steps, s)
	}
	return c.followService(steps)
}

func (c *Cause) isIn(situation fault.Situation) bool {
	switch situation {
	case fault.OnlyEtcdMember:
		return c.EtcdMembers == 1
	case fault.AgentInPod:
		return c.Node.Pod
	case fault.UFWBlocksPort:
		return c.Names[fault.UFWBlank] != "" && c.Names[fault.UFWBlank] != fault.Routed
	case fault.UFWBlocksRouting:
		return c.Names[fault.UFWBlank] == fault.Routed
	case fault.OnServer:
		return c.Node.Server
	case fault.NoEtcd:
		isKnown := c.Node.Installation != distro.Installation{}
		return isKnown && c.Node.Etcdctl == "" && c.Form != fault.EtcdData
	case fault.ErrorIsKnown:
		return len(c.Errors) > 0
	}
	return slices.Contains(c.Situations, situation)
}

// form returns the form of the fault. A fault of the agent itself needs other steps where Grapevine runs in pods.
func (c *Cause) form() fault.Form {
	if _, hasPodForm := c.Fault.Forms[fault.InPod]; hasPodForm && c.Node.Pod && c.Form != fault.ToKubernetes {
		return fault.InPod
	}
	return c.Form
}
