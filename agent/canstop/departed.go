package canstop

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// rebootTime is how long a control plane node that has left the mesh is expected back, if nothing else tells.
const rebootTime = 15 * time.Minute

const hasLeft = "has left the mesh: it reboots, or its agent is stopped"

// servers remembers the control plane nodes. A node that shuts down leaves the mesh, and the view no longer has it.
type servers struct {
	mu    sync.Mutex
	known map[string]knownServer
}

type knownServer struct {
	Node
	missedAt time.Time // zero while it is in the mesh
}

// update returns the control plane nodes that have left and are expected back. c is made from the view.
func (s *servers) update(view *clusterview.View, c *Cluster) (departed []Node) {
	s.mu.Lock()
	defer s.mu.Unlock()
	known := map[string]knownServer{}
	for i := range c.Nodes {
		if n := &c.Nodes[i]; n.isControlPlane() && view.Nodes[i].Age >= 0 {
			known[n.Name] = knownServer{Node: *n}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.known)) {
		if _, isInMesh := view.Node(name); isInMesh || slices.Contains(view.Forgotten, name) {
			continue
		}
		server := s.known[name]
		if server.missedAt.IsZero() {
			server.missedAt = view.Time
		}
		if server.isExpected(c, view.Time) {
			server.IsDown = true
			server.Silence = hasLeft
			known[name] = server
			departed = append(departed, server.Node)
		}
	}
	s.known = known
	return departed
}

// isExpected goes by the members of etcd if the node has one, and otherwise by its Node and the time. A node that
// seems to be back without its agent is not expected for ever.
func (s *knownServer) isExpected(c *Cluster, now time.Time) bool {
	own := filter(s.Etcd, func(m Member) bool { return m.Local && m.ID != 0 })
	working := filter(membersOf(c), member.works)
	mayReboot := now.Sub(s.missedAt) < rebootTime
	if len(own) == 0 || len(working) == 0 {
		isMissed := slices.Contains(c.WithoutAgent, s.KubernetesName) && !slices.Contains(c.ReadyWithoutAgent, s.KubernetesName)
		return isMissed || mayReboot
	}
	return slices.ContainsFunc(own, func(old Member) bool {
		isVoter := slices.ContainsFunc(working, func(m member) bool { return slices.Contains(m.Voters, old.ID) })
		isRenamed := slices.ContainsFunc(working, func(m member) bool { return m.Local && m.ID == old.ID })
		isAway := mayReboot || isUnreached(working, old.ID)
		return isVoter && !isRenamed && isAway
	})
}
