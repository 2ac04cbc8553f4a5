package canstop

import (
	"cmp"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// checks are those from which a State is made.
var checks = []string{"etcd", "apiserver", "scheduler", "controller-manager", "kubelet", "pods"}

// State is what a node runs for the cluster, and whether that works. Agents send it to each other.
type State struct {
	Instances map[fault.Name]bool `json:"instances,omitempty"` // by component: whether it is ready
	Etcd      []Member            `json:"etcd,omitempty"`      // the members that it checks

	// VirtualAddresses are those that it holds or could take over. The value is true for one that is set up for the API.
	VirtualAddresses map[string]bool `json:"virtual_addresses,omitempty"`

	Maintenance   string    `json:"maintenance,omitempty"`   // such as "cordoned"
	CordonedSince time.Time `json:"cordoned_since,omitzero"` // zero if it is not known
	NotReady      bool      `json:"not_ready,omitempty"`     // its Node is not ready, or cannot be read
	PodsUnknown   bool      `json:"pods_unknown,omitempty"`  // its pods cannot be listed

	// Departed are the control plane nodes that it has seen leave the mesh. An agent that has started since does not know them.
	Departed []string `json:"departed,omitempty"`
}

// Member is a member of etcd as one agent sees it.
type Member struct {
	health.EtcdState
	Address string `json:"address"` // host:port
}

// stateOf reads a snapshot, which may be nil.
func stateOf(snapshot *health.Snapshot) (s State) {
	if snapshot == nil {
		return s
	}
	for _, f := range snapshot.FactsOf(health.Serves) {
		s.setInstance(fault.Name(f.Subject), f.Bool())
	}
	for _, state := range health.EtcdStates(snapshot.FactsOf(health.EtcdStateFact)) {
		s.Etcd = append(s.Etcd, Member{EtcdState: state, Address: state.Endpoint})
	}
	for _, f := range snapshot.FactsOf(health.CordonedSince) {
		s.CordonedSince = f.Time()
	}
	for _, f := range snapshot.FactsOf(health.CanHold) {
		if s.VirtualAddresses == nil {
			s.VirtualAddresses = map[string]bool{}
		}
		s.VirtualAddresses[f.Subject] = f.Bool()
	}
	nodeStatus := snapshot.StatusOf(health.NodeResult)
	s.NotReady = nodeStatus == health.Critical || nodeStatus == health.Unknown
	s.PodsUnknown = snapshot.StatusOf(health.PodsResult) == health.Unknown
	return s
}

func (s *State) setInstance(component fault.Name, isReady bool) {
	if s.Instances == nil {
		s.Instances = map[fault.Name]bool{}
	}
	s.Instances[component] = isReady
}

func (s *State) runs(component fault.Name) bool {
	_, runs := s.Instances[component]
	return runs
}

// addVanished adds the parts of the control plane that only an earlier state has, as broken. A check that starts
// anew cannot identify a member that does not respond, and may not find a program that has crashed.
func (s *State) addVanished(earlier *State) {
	for _, c := range controlPlane {
		if earlier.runs(c.name) && !s.runs(c.name) {
			s.setInstance(c.name, false)
		}
	}
	for _, m := range earlier.Etcd {
		m.Responds = false
		m.Reads = false
		i := slices.IndexFunc(s.Etcd, func(other Member) bool { return other.Address == m.Address })
		if i < 0 {
			s.Etcd = append(s.Etcd, m)
		} else if s.Etcd[i].ID == 0 {
			s.Etcd[i] = m
		}
	}
}

// Node is a node with an agent.
type Node struct {
	State
	Name           string
	KubernetesName string // empty if it is not known
	Host           string // its IP address in the mesh

	Datastore string // the database on it that the cluster has in place of etcd

	Addresses []string     // that its Node has, and that its API server advertises
	Uses      []health.Use // empty if its agent has version 0.3.0 or older

	// Silence says why State is not current, and continues the name: "is down". It is empty if State is current.
	Silence string
	IsDown  bool // the mesh has lost it, or it has left

	IsServer  bool // its files are those of a control plane node
	HasEtcd   bool // its files or processes are those of a member of etcd
	Unchecked bool // no check tells which parts of the control plane it runs
	IsTooOld  bool // its agent cannot be asked for its State
}

// nodeOf returns a node as it has last reported.
func nodeOf(v *clusterview.Node) Node {
	snapshot := cmp.Or(v.Snapshot, v.Last)
	installation := v.Installation()
	n := Node{
		State:          stateOf(snapshot),
		Name:           v.Name,
		KubernetesName: v.KubernetesName(),
		IsDown:         !v.Up,
		IsServer:       installation.Server,
		HasEtcd:        installation.Etcdctl != "",
	}
	n.Host, _, _ = net.SplitHostPort(v.Member.Gossip)
	n.Maintenance = v.Member.Maintenance
	n.Datastore = snapshot.FactsOf(health.Datastore).About("").Value
	n.Uses = health.UsesOf(snapshot)
	for _, f := range snapshot.FactsOf(health.Addresses) {
		n.Addresses = append(n.Addresses, strings.Fields(f.Value)...)
	}
	switch {
	case snapshot == nil:
		n.Silence = "has never sent data"
		n.Unchecked = true
		return n
	case snapshot.Facts == nil:
		n.Silence = "has not reported what it runs, which agents of version 0.2.0 and older cannot"
		n.IsTooOld = true
		n.Unchecked = n.IsServer || v.Runs("etcd") || v.Runs("scheduler")
	case n.IsServer:
		n.Unchecked = !n.HasEtcd && !v.Runs("apiserver")
	}
	if !v.Up {
		n.Silence = "is down or cut off: it sends no data"
	}
	return n
}

func (n *Node) isCurrent() bool { return n.Silence == "" }

// silenceRisk returns what accepts that the State is not current.
func (n *Node) silenceRisk() Risk {
	if n.IsTooOld {
		return Unchecked
	}
	return noRisk
}

// lastingCordon is the age from which a cordon announces no maintenance. Some installers cordon the control plane for
// good, to keep applications away.
const lastingCordon = 24 * time.Hour

func (n *Node) isCordoned() bool { return n.Maintenance == string(check.Cordoned) }

func (n *Node) hasLastingCordon(now time.Time) bool {
	return n.isCordoned() && !n.CordonedSince.IsZero() && now.Sub(n.CordonedSince) >= lastingCordon
}

// isControlPlane does not go by IsServer, which is also true of a worker with a copy of the administrator's kubeconfig.
func (n *Node) isControlPlane() bool {
	hasComponent := slices.ContainsFunc(controlPlane, func(c component) bool { return n.runs(c.name) })
	hasMember := slices.ContainsFunc(n.Etcd, func(m Member) bool { return m.Local })
	return hasComponent || hasMember || n.HasEtcd || n.Unchecked
}

// Cluster is all that Judge knows.
type Cluster struct {
	Time              time.Time
	Nodes             []Node
	WithoutAgent      []string // some Nodes of Kubernetes that have no agent
	ReadyWithoutAgent []string // those of them that are ready
	Duplicates        []string // names that several agents have
	OtherSide         []string // of a partition
	Incomplete        string   // why Nodes may lack some; empty if it has all
}

// find returns the node with a name in the mesh or else in Kubernetes, or nil.
func (c *Cluster) find(name string) *Node {
	i := slices.IndexFunc(c.Nodes, func(n Node) bool { return n.Name == name })
	if i < 0 {
		i = slices.IndexFunc(c.Nodes, func(n Node) bool { return n.KubernetesName == name })
	}
	if i < 0 {
		return nil
	}
	return &c.Nodes[i]
}

func namesOf(nodes []*Node) string {
	var names []string
	for _, n := range nodes {
		names = append(names, n.Name)
	}
	return text.List(names, maxNamed)
}

func filter[T any](all []T, keep func(T) bool) (kept []T) {
	for _, item := range all {
		if keep(item) {
			kept = append(kept, item)
		}
	}
	return kept
}
