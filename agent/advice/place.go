package advice

import (
	"cmp"
	"net"

	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

func isOnNode(place fault.Place) bool { return place != fault.Anywhere && place != fault.Kubectl }

// isHosted reports whether a provider may run the control plane, and no node is known to have a part of it.
func (c *Cause) isHosted() bool {
	return c.Node.Distro().MayBeHosted && !c.Node.Server && c.Server.Name == ""
}

// nodeFor returns the node whose commands a step needs. It has no name if the operator has to choose it.
func (c *Cause) nodeFor(place fault.Place) *Node {
	if place != fault.Server || c.Node.Server {
		return &c.Node
	}
	if c.Server.Name == "" {
		return &Node{Installation: distro.Installation{Installer: c.Node.Installer, Runtime: c.Node.Runtime, Server: true}}
	}
	// A worker may have noticed first that another server does not answer.
	address, _, _ := net.SplitHostPort(c.Subject)
	isOwn := hostaddr.IsLoopback(address) // of the worker, where a load balancer listens
	if address != "" && address != c.Server.Address && !isOwn {
		return &Node{Name: address, Address: address, Installation: c.Server.Installation}
	}
	return &c.Server
}

// where returns the beginning of a step, which says where its command is typed.
func (w *writer) where(place fault.Place, node *Node, command string) string {
	installation := node.Distro()
	access := installation.Access
	switch {
	case place == fault.Anywhere:
		return ""
	case place == fault.Kubectl && installation.Kubectl != "":
		return "Where kubectl works (on a server, as " + w.cause.fillCommand(installation.Kubectl, node) + "): "
	case place == fault.Kubectl:
		return "Where kubectl works: "
	case access.NeedsToolbox(command):
		return "In " + access.Toolbox + " on " + w.nameNodes(place, node) + ": "
	case access.Client != "":
		return "For " + w.nameNodes(place, node) + ": "
	case access.Shell != "" && command != "":
		return "On " + w.nameNodes(place, node) + ", after " + access.Shell + ": "
	}
	return "On " + w.nameNodes(place, node) + ": "
}

func (w *writer) nameNodes(place fault.Place, node *Node) string {
	isOneOfSeveral := node.Name == w.cause.Node.Name && len(w.cause.Nodes) > 1
	switch {
	case place == fault.OtherNode:
		return "another node than " + node.Name
	case place == fault.EachEtcdNode:
		return "each node with etcd, one after the other"
	case place == fault.OneFaultyNode || !isOneOfSeveral:
		return cmp.Or(node.Name, "a node of the control plane")
	case w.nodesNamed:
		return text.List(w.cause.Nodes, 3)
	}
	w.nodesNamed = true
	return text.List(w.cause.Nodes, 3) + ", one after the other"
}
