package canstop

import (
	"fmt"
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// component is a program of which the cluster needs one ready instance.
type component struct {
	name  fault.Name
	title string
}

var controlPlane = []component{
	{fault.APIServer, "API server"},
	{fault.Scheduler, "scheduler"},
	{fault.ControllerManager, "controller manager"},
}

// judgement is an Answer in the making.
type judgement struct {
	cluster  *Cluster
	accept   []Kind
	stopping []*Node
	staying  []*Node
	members  []member // of all clusters of etcd

	answer   Answer
	notFound []string // what runs on no node with an agent
}

// Judge answers a question from the state of the cluster.
func Judge(c *Cluster, q Question) Answer {
	j := &judgement{cluster: c, accept: q.Accept, members: membersOf(c), answer: Answer{Nodes: q.Nodes, Reasons: []Reason{}}}
	j.selectNodes(q.Nodes)
	j.judgeMesh()
	j.judgeStoppingNodes()
	j.judgeEtcd()
	for _, component := range controlPlane {
		j.judgeComponent(component)
	}
	j.judgeOtherServers()
	j.judgeDNS()
	if len(j.notFound) > 0 {
		j.note("not checked, because no agent has found them: %s", text.List(j.notFound, len(j.notFound)))
	}
	j.answer.CanStop = len(j.answer.Reasons) == 0
	if !j.answer.CanStop {
		j.answer.Notes = nil
	}
	return j.answer
}

func (j *judgement) refuse(kind Kind, format string, args ...any) {
	reason := Reason{Kind: kind, Text: text.Clip(fmt.Sprintf(format, args...), maxText)}
	list := &j.answer.Reasons
	if slices.Contains(j.accept, kind) {
		list = &j.answer.Accepted
	}
	if !slices.Contains(*list, reason) {
		*list = append(*list, reason)
	}
}

func (j *judgement) note(format string, args ...any) {
	j.answer.Notes = append(j.answer.Notes, text.Clip(fmt.Sprintf(format, args...), maxText))
}

func (j *judgement) stops(n *Node) bool { return slices.Contains(j.stopping, n) }

func (j *judgement) selectNodes(names []string) {
	for _, name := range names {
		switch n := j.cluster.find(name); {
		case n == nil && slices.Contains(j.cluster.WithoutAgent, name):
			j.refuse(UnknownNode, "%s has no agent, so it is not known what runs there", name)
		case n == nil:
			j.refuse(UnknownNode, "no node is called %q; grapevine members lists them", name)
		case !j.stops(n):
			j.stopping = append(j.stopping, n)
		}
	}
	for i := range j.cluster.Nodes {
		if n := &j.cluster.Nodes[i]; !j.stops(n) {
			j.staying = append(j.staying, n)
		}
	}
}

func (j *judgement) judgeMesh() {
	if j.cluster.Incomplete != "" {
		j.refuse(NoData, "the agent does not know the whole cluster: %s", j.cluster.Incomplete)
	}
	if len(j.cluster.OtherSide) > 0 {
		j.refuse(Partition, "the network is partitioned, or nodes have failed together: the agent does not reach %s", text.List(j.cluster.OtherSide, maxNamed))
	}
}

// judgeStoppingNodes refuses nodes of which it is not known what they run. For one that is down, its last report counts.
func (j *judgement) judgeStoppingNodes() {
	for _, n := range j.stopping {
		switch {
		case slices.Contains(j.cluster.Duplicates, n.Name):
			j.refuse(NoData, "several agents are called %s", n.Name)
		case n.IsDown && !n.Unchecked:
			j.note("%s %s", n.Name, n.Silence)
		case !n.isCurrent():
			j.refuse(NoData, "%s %s", n.Name, n.Silence)
		case n.Unchecked:
			j.refuse(NoData, "%s is a control plane node, but its check apiserver is off", n.Name)
		}
	}
}

// judgeComponent also refuses a worker while no instance is ready: its pods would not start again.
func (j *judgement) judgeComponent(c component) {
	runs := func(n *Node) bool { return n.runs(c.name) }
	stopping := filter(j.stopping, runs)
	staying := filter(j.staying, runs)
	ready := filter(staying, func(n *Node) bool { return n.isCurrent() && n.Instances[c.name] })
	switch {
	case len(ready) > 0 && len(stopping) > 0:
		j.note("the %s stays ready on %s", c.title, namesOf(ready))
	case len(ready) > 0:
	case len(staying) == 0 && len(stopping) == 0:
		j.notFound = append(j.notFound, c.title)
	case len(staying) == 0 && len(stopping) == 1:
		j.refuse(ControlPlaneOutage, "%s has the only %s", namesOf(stopping), c.title)
	case len(stopping) == 0:
		j.refuse(LastInstance, "no %s is ready", c.title)
	default:
		j.refuse(LastInstance, "no other node has a ready %s", c.title)
	}
}

// judgeOtherServers lets a control plane node go down only while all others are in service.
func (j *judgement) judgeOtherServers() {
	others := filter(j.staying, (*Node).isControlPlane)
	stopsMember := slices.ContainsFunc(j.members, j.stopsMember)
	stopsServer := stopsMember || slices.ContainsFunc(j.stopping, (*Node).isControlPlane)
	if !stopsServer && slices.ContainsFunc(others, (*Node).isCurrent) {
		return
	}
	for _, n := range others {
		switch {
		case n.IsDown:
			j.refuse(Degraded, "control plane node %s %s", n.Name, n.Silence)
		case !n.isCurrent():
			j.refuse(NoData, "control plane node %s %s", n.Name, n.Silence)
		default:
			j.judgeServer(n)
		}
	}
}

func (j *judgement) judgeServer(n *Node) {
	if n.Maintenance != "" {
		j.refuse(Degraded, "control plane node %s is %s", n.Name, n.Maintenance)
	} else if n.NotReady {
		j.refuse(Degraded, "Kubernetes does not report control plane node %s as ready", n.Name)
	}
	for _, c := range controlPlane {
		if n.runs(c.name) && !n.Instances[c.name] {
			j.refuse(Degraded, "the %s on %s is not ready", c.title, n.Name)
		}
	}
}

// judgeDNS does not count servers on a node under maintenance, which may be drained at any moment.
func (j *judgement) judgeDNS() {
	runsDNS := func(n *Node) bool { return n.runs(fault.DNS) }
	runsElsewhere := slices.ContainsFunc(j.staying, runsDNS)
	stopping := filter(j.stopping, runsDNS)
	uncertain := filter(j.stopping, func(n *Node) bool {
		mayHaveNewServer := n.IsDown && runsElsewhere
		return n.PodsUnknown || mayHaveNewServer
	})
	ready := filter(j.staying, (*Node).servesDNS)
	switch {
	case len(ready) > 0 && len(stopping) > 0:
		j.note("cluster DNS stays ready on %s", namesOf(ready))
	case len(ready) > 0:
	case len(stopping) > 0:
		j.refuse(DNSOutage, "cluster DNS runs on %s, and is ready on no other node that is in service", namesOf(stopping))
	case len(uncertain) > 0:
		j.refuse(NoData, "the pods of %s are not known, and no other node has a ready DNS server", namesOf(uncertain))
	case !runsElsewhere:
		j.notFound = append(j.notFound, "cluster DNS")
	}
}

func (n *Node) servesDNS() bool {
	isInService := n.isCurrent() && n.Maintenance == "" && !n.NotReady
	return isInService && n.Instances[fault.DNS] && !n.PodsUnknown
}
