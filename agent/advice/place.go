package advice

import (
	"cmp"
	"net"

	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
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
func (c *Cause) where(place fault.Place, node *Node, command string, order order) string {
	installation := node.Distro()
	access := installation.Access
	switch {
	case place == fault.Anywhere:
		return ""
	case place == fault.Kubectl && installation.Kubectl != "":
		return "Where kubectl works (on a server, as " + c.fillCommand(installation.Kubectl, node) + "): "
	case place == fault.Kubectl:
		return "Where kubectl works: "
	case access.NeedsToolbox(command):
		return "In " + access.Toolbox + " on " + c.nameNodes(place, node, order) + ": "
	case access.Client != "":
		return "For " + c.nameNodes(place, node, order) + ": "
	case access.Shell != "" && command != "":
		return "On " + c.nameNodes(place, node, order) + ", after " + access.Shell + ": "
	}
	return "On " + c.nameNodes(place, node, order) + ": "
}

func (c *Cause) nameNodes(place fault.Place, node *Node, order order) string {
	isOneOfSeveral := node.Name == c.Node.Name && len(c.Nodes) > 1
	switch {
	case place == fault.OtherNode:
		return "another node than " + node.Name
	case place == fault.EachEtcdNode:
		return "each node with etcd, one after the other"
	case place == fault.OneFaultyNode || !isOneOfSeveral:
		return cmp.Or(node.Name, "a node of the control plane")
	}
	return listNodes(c.Nodes) + string(order)
}

// order says how a step is done on several nodes. It is empty if that does not matter.
type order string

const (
	together order = ", together"
	inTurn   order = ", one after the other"
)

// orderOf returns the order for a command. Servers that are down may wait for each other's quorum, and servers that
// work must not restart at the same time.
func (c *Cause) orderOf(node *Node, action fault.Action, command resolved) order {
	restarts := command.Pods > distro.Untouched
	isOnServers := node.Server || command.program.IsControlPlane()
	areDown := action == fault.Start || c.Form == fault.NotRunning || c.isIn(fault.NoQuorum)
	switch {
	case restarts && isOnServers && areDown:
		return together
	case restarts && isOnServers, command.Pods >= distro.MayEnd:
		return inTurn
	}
	return ""
}
