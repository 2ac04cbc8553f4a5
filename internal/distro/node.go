package distro

import (
	"cmp"
	"strings"
)

// Node is an installation as one node has it.
type Node struct {
	*Distro
	Role        Role
	DataDir     string
	Runtime     string     // service of the container runtime
	EtcdService bool       // etcd is a service of the host
	Member      EtcdMember // the one that logs and commands are about
}

// Log returns where a program logs on this node, without placeholders; nil if that cannot be read here.
func (n Node) Log(program Program) Log {
	values := strings.NewReplacer("{data}", n.DataDir, "{service}", n.Role.Service, "{runtime}", n.Runtime, "{etcd unit}", n.EtcdUnit())
	switch log := n.component(program).Log.(type) {
	case Journal:
		return Journal{Unit: values.Replace(log.Unit), Match: log.Match}
	case File:
		return File{Path: values.Replace(log.Path)}
	default:
		return log
	}
}

// Command returns the command for an action, with its placeholders. The line is empty if the node has none.
func (n Node) Command(action Action) Command {
	command := n.find(action)
	if command == restartService && n.Role.HasControlPlane {
		command.Note = "The whole control plane of this node restarts."
	}
	return command
}

// RestartsService reports whether the restart of a program is that of Role.Service.
func (n Node) RestartsService(program Program) bool {
	return n.component(program).Restart == restartService
}

func (n Node) find(action Action) Command {
	verb, program := action.Split()
	component := n.component(program)
	switch verb {
	case ShowLog:
		return Command{Line: component.showLog(program), Pods: Untouched}
	case Start:
		return cmp.Or(component.Start, component.Restart)
	case Restart:
		return component.Restart
	}
	if action == FindEtcdManifest && n.hasEtcdService() {
		return Command{}
	}
	return cmp.Or(n.Commands[action], runtimeCommands[n.Runtime][action], usualCommands[action])
}

func (n Node) component(program Program) Component {
	if program == Etcd {
		return n.etcd()
	}
	component := n.Components[program]
	if component == hostRuntime && n.Runtime == docker.Service {
		component.Restart.Pods = MayEnd // unless live-restore is set
	}
	return component
}

func (c Component) showLog(program Program) string {
	if c.ShowLog != "" || c.Log == nil {
		return c.ShowLog
	}
	if program == Runtime {
		return c.Log.tail(longLines)
	}
	return c.Log.tail(usualLines)
}
