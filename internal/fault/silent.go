package fault

import "time"

// Silent is a node that no agent reaches.
const Silent Name = "silent"

// The forms of Silent, which other agents find from outside. NotReady is one, too.
const (
	ShutDown       Form = "shut-down"       // its agent has left, and then the machine has stopped answering
	Down           Form = "down"            // the machine does not answer
	KubeletStopped Form = "kubelet-stopped" // the machine refuses connections to the kubelet
	KubeletSilent  Form = "kubelet-silent"  // the machine answers, but the kubelet does not renew its lease
)

// RebootTime is how long a node that was shut down may be away before that is a fault. A notification follows within two minutes.
const RebootTime = 80 * time.Second

// IsMachineUp reports whether a form of Silent means that the machine answers.
func (f Form) IsMachineUp() bool { return f == KubeletStopped || f == KubeletSilent || f == NotReady }

// SilentKind declares Silent.
var SilentKind = &Kind{
	Name:      Silent,
	Title:     "The node is down, cut off or restarting",
	Area:      NodeArea,
	Level:     Network,
	StarvedOf: Resources,
	Uses:      []Use{{Fault: Split, AnyNode: true}},
	ChangedBy: []Thing{Sysctls, Addresses},
	Steps: []Step{
		{Text: "Look at {node} from outside: its console, its power, its hypervisor or cloud"},
		{On: FaultyNode, Text: "If the node runs, look at its network from its console", Command: "{links}; {routes}"},
		{On: FaultyNode, Text: "If the node has restarted, read what it logged before, the newest first", Command: `journalctl --no-pager -r -n 50 --until "$(uptime -s)"`},
	},
	Forms: map[Form]Variant{
		ShutDown: {Title: "The node was shut down and has not come back", Steps: []Step{
			{Text: "Switch {node} on. If it is on, look at its console: it may hang while it boots"},
			{On: Kubectl, Text: "If the node is off on purpose, cordon it. If it is gone for good, delete its Node", Command: "kubectl cordon {node}"},
		}},
		KubeletStopped: {Title: "The node is up, but its kubelet does not run", Steps: []Step{
			{On: FaultyNode, Text: "See why the kubelet does not run", Command: "{log kubelet}"},
			{On: FaultyNode, Text: "Correct what the log names, and start the kubelet", Command: "{restart kubelet}"},
		}},
		KubeletSilent: {Title: "The node is up, but its kubelet does not report", Steps: []Step{
			{On: FaultyNode, Text: "See what the kubelet logs", Command: "{log kubelet}"},
			{Text: "If you cannot log in, the whole node hangs. Look at {node} from outside: its console, its hypervisor or cloud"},
		}},
		NotReady: {Title: "The node is not ready and has no agent", Steps: []Step{
			{On: Kubectl, Text: "See what the kubelet reports", Command: "kubectl describe node {node}"},
			{On: FaultyNode, Text: "See what the kubelet logs", Command: "{log kubelet}"},
		}},
	},
	Avoid: "If {node} has an etcd member, do not touch any other control plane node until it is back.",
}
