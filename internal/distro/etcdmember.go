package distro

import (
	"cmp"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

// EtcdMember tells apart the members of etcd on a node. The zero value is the usual one.
type EtcdMember struct {
	Unit      string // if a service of its own runs it
	Container string // in a static pod, if the name is not etcd
	Purpose   string // of its cluster, if that is not the main one
}

// WrappedEtcd is how an installation runs one of its members.
type WrappedEtcd struct {
	Component
	Etcdctl string
}

// containerName matches the names that Kubernetes allows. They need no quotes.
var containerName = lazy.MustCompile(`^[a-z0-9][a-z0-9-]*$`)

// EtcdUnit returns the value of {etcd unit}.
func (n Node) EtcdUnit() string { return cmp.Or(n.Member.Unit, "etcd") }

func (n Node) hasEtcdService() bool {
	hasSystemd := n.Access.Client == ""
	isService := n.EtcdService || n.Member.Unit != ""
	return hasSystemd && isService && n.Member.Container == ""
}

func (n Node) etcd() Component {
	if wrapped, isKnown := n.EtcdMembers[n.Member.Purpose]; isKnown {
		return wrapped.Component
	}
	if n.hasEtcdService() {
		return etcdService
	}
	component := n.Components[Etcd]
	if component.Restart == stopContainer(Etcd) && containerName.MatchString(n.Member.Container) {
		name := Program(n.Member.Container)
		component.Log = Container{Program: name, Namespace: "kube-system"}
		component.Restart = stopContainer(name)
	}
	return component
}
