package fault

import "time"

// Silent is a node that no agent reaches.
const Silent Name = "silent"

// The forms of Silent, which other agents find from outside or the diagnosis infers. NotReady is one, too.
const (
	ShutDown       Form = "shut-down"       // its agent has left, and then the machine has stopped answering
	Down           Form = "down"            // the machine does not answer
	Left           Form = "left"            // its agent has said goodbye a moment ago
	Restarting     Form = "restarting"      // its agent says that the machine shuts down or starts up
	KubeletStopped Form = "kubelet-stopped" // the machine refuses connections to the kubelet
	KubeletSilent  Form = "kubelet-silent"  // the machine answers, but the kubelet does not renew its lease
)

// MemberNodeBlank names the silent nodes that have a member of etcd.
const MemberNodeBlank Blank = "MEMBERNODE"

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
	StepsFor:  []Form{Down},
	Steps: []Step{
		{Does: Look, Text: "Look at {node} from outside: its console, its power, its hypervisor or cloud"},
		{On: FaultyNode, Text: "If the node runs, look at its network from its console", Command: "{links}; {routes}"},
		{On: FaultyNode, Text: "If the node has restarted, read what it logged before, the newest first", Command: `journalctl --no-pager -r -n 50 --until "$(uptime -s)"`},
	},
	Forms: map[Form]Variant{
		ShutDown: {Title: "The node was shut down and has not come back", Steps: []Step{
			{Text: "Switch {node} on. If it is on, look at its console: it may hang while it boots"},
			{On: Kubectl, Does: Fix, Text: "If the node is off on purpose, cordon it. If it is gone for good, delete its Node", Command: "kubectl cordon {node}"},
		}},
		Left: {Title: "The node has left", Steps: []Step{
			{Does: Wait, Text: "Wait two minutes: {node} may be rebooting"},
			{Text: "If {node} does not come back and is still needed, switch it on. If it runs, start its Grapevine agent"},
		}},
		Restarting: {Title: "The node shuts down or starts up", Steps: []Step{
			{Does: Wait, Text: "Wait until {node} is back in service. The problems below should end then"},
			{Does: Look, Text: "If that takes more than five minutes, look at the console of {node}"},
		}},
		KubeletStopped: {Title: "The node is up, but its kubelet does not run", Steps: []Step{
			{On: FaultyNode, Text: "See why the kubelet does not run", Command: "{log kubelet}"},
			{On: FaultyNode, Does: Fix, Text: "Fix what the log names, and start the kubelet", Command: "{restart kubelet}"},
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
	AvoidIf: map[Situation]string{HasEtcdMember: "etcd lacks the member on MEMBERNODE. Do not stop or restart another control plane node until that is back."},
}
