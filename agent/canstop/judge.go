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

// stopFewer ends a reason that neither waiting nor a repair ends.
const stopFewer = "; stop fewer nodes at a time"

// judgement is an Answer in the making.
type judgement struct {
	cluster  *Cluster
	accept   []Risk
	stopping []*Node
	staying  []*Node
	members  []member // of all clusters of etcd

	stopsUnchecked bool // a node of the question has no agent, so it may be a server
	cutsOff        bool // a node that stays would lose the API server or etcd

	answer   Answer
	notFound []string // what runs on no node with an agent
}

// Judge answers a question from the state of the cluster.
func Judge(c *Cluster, q Question) Answer {
	j := &judgement{cluster: c, accept: slices.Clone(q.Accept), members: membersOf(c), answer: Answer{Nodes: q.Nodes, Reasons: []Reason{}}}
	j.selectNodes(q.Nodes)
	j.acceptSingleInstances()
	j.judgeMesh()
	j.judgeStoppingNodes()
	j.judgeEtcd()
	j.judgeUses()
	j.judgeVirtualAddresses()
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

// refuse adds a reason that is an outage, or that ends by waiting or with a repair.
func (j *judgement) refuse(kind Kind, format string, args ...any) {
	j.refuseUnless(noRisk, kind, format, args...)
}

// refuseUnless adds a reason that does not count if the question accepts the risk.
func (j *judgement) refuseUnless(risk Risk, kind Kind, format string, args ...any) {
	reason := Reason{Kind: kind, Text: text.Clip(fmt.Sprintf(format, args...), maxText), Accept: risk}
	reason.Accept = reason.risk()
	list := &j.answer.Reasons
	if slices.Contains(j.accept, reason.Accept) {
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
			j.stopsUnchecked = true
			j.refuseUnless(Unchecked, UnknownNode, "%s has no agent, so it is not known what runs there", name)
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

// acceptSingleInstances accepts the outage of what only the stopping nodes run.
func (j *judgement) acceptSingleInstances() {
	if !slices.Contains(j.accept, SingleInstance) {
		return
	}
	runsOnlyThere := func(component fault.Name) bool {
		runs := func(n *Node) bool { return n.runs(component) }
		return slices.ContainsFunc(j.stopping, runs) && !slices.ContainsFunc(j.staying, runs)
	}
	if runsOnlyThere(fault.APIServer) {
		j.accept = append(j.accept, ControlPlaneRisk)
	}
	if runsOnlyThere(fault.DNS) {
		j.accept = append(j.accept, DNSRisk)
	}
}

// stopsServer reports whether a part of the control plane may go down.
func (j *judgement) stopsServer() bool {
	return j.stopsUnchecked || slices.ContainsFunc(j.members, j.stopsMember) || slices.ContainsFunc(j.stopping, (*Node).isControlPlane)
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
			j.refuseUnless(n.silenceRisk(), NoData, "%s %s", n.Name, n.Silence)
		case n.Unchecked:
			j.refuseUnless(Unchecked, NoData, "%s is a control plane node, but its check apiserver is off", n.Name)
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
	case len(ready) > 0 && len(stopping) > 0 && !j.cutsOff:
		j.note("the %s stays ready on %s", c.title, namesOf(ready))
	case len(ready) > 0:
	case len(staying) == 0 && len(stopping) == 0:
		j.notFound = append(j.notFound, c.title)
	case len(staying) == 0 && len(stopping) == 1:
		j.refuse(ControlPlaneOutage, "%s has the only %s", namesOf(stopping), c.title)
	case len(staying) == 0:
		j.refuse(LastInstance, "no other node has a ready %s"+stopFewer, c.title)
	case len(stopping) == 0:
		j.refuse(LastInstance, "no %s is ready", c.title)
	default:
		j.refuse(LastInstance, "no other node has a ready %s", c.title)
	}
}

// judgeOtherServers lets a control plane node go down only while all others are in service.
func (j *judgement) judgeOtherServers() {
	others := filter(j.staying, (*Node).isControlPlane)
	if !j.stopsServer() && slices.ContainsFunc(others, (*Node).isCurrent) {
		return
	}
	for _, n := range others {
		switch {
		case n.IsDown:
			j.refuse(Degraded, "control plane node %s %s", n.Name, n.Silence)
		case !n.isCurrent():
			j.refuseUnless(n.silenceRisk(), NoData, "control plane node %s %s", n.Name, n.Silence)
		default:
			j.judgeServer(n)
		}
	}
}

func (j *judgement) judgeServer(n *Node) {
	j.judgeMaintenance(n)
	if n.NotReady && n.KubernetesName == "" { // its kubelet may not register a Node
		j.refuseUnless(Unchecked, Degraded, "the agent of control plane node %s has not found its Node", n.Name)
	} else if n.NotReady {
		j.refuse(Degraded, "Kubernetes does not report control plane node %s as ready", n.Name)
	}
	for _, c := range controlPlane {
		if n.runs(c.name) && !n.Instances[c.name] {
			j.refuse(Degraded, "the %s on %s is not ready", c.title, n.Name)
		}
	}
}

func (j *judgement) judgeMaintenance(n *Node) {
	switch {
	case n.Maintenance == "":
	case !n.isCordoned():
		j.refuse(Degraded, "control plane node %s is %s", n.Name, n.Maintenance)
	case n.CordonedSince.IsZero():
		j.refuseUnless(Cordoned, Degraded, "control plane node %s is cordoned", n.Name)
	case n.hasLastingCordon(j.cluster.Time):
		j.note("%s counts as in service: it has been cordoned for more than a day", n.Name)
	default:
		j.refuse(Degraded, "control plane node %s is cordoned, and has been for less than a day", n.Name)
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
	ready := filter(j.staying, j.cluster.servesDNS)
	switch {
	case len(ready) > 0 && len(stopping) > 0:
		j.note("cluster DNS stays ready on %s", namesOf(ready))
	case len(ready) > 0:
	case len(stopping) > 0:
		j.refuse(DNSOutage, "cluster DNS runs on %s, and is ready on no other node that is in service", namesOf(stopping))
	case len(uncertain) > 0:
		j.refuseUnless(DNSRisk, NoData, "the pods of %s are not known, and no other node has a ready DNS server", namesOf(uncertain))
	case !runsElsewhere:
		j.notFound = append(j.notFound, "cluster DNS")
	}
}

func (c *Cluster) servesDNS(n *Node) bool {
	isLeftAlone := n.Maintenance == "" || n.hasLastingCordon(c.Time)
	isInService := n.isCurrent() && isLeftAlone && !n.NotReady
	return isInService && n.Instances[fault.DNS] && !n.PodsUnknown
}
