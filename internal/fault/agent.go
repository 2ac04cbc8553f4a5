package fault

// Agent is a node that answers, but has no running agent.
const Agent Name = "agent"

// The forms of Agent.
const (
	InPod Form = "in-pod" // an agent that runs in a pod
)

// AgentKind declares Agent.
var AgentKind = &Kind{
	Name:      Agent,
	Title:     "The Grapevine agent does not run, or hangs",
	Area:      OtherArea,
	Level:     Network,
	StarvedOf: Resources,
	ChangedBy: []Thing{Machine},
	Steps: []Step{
		{On: FaultyNode, Does: Start, Text: "Start the Grapevine agent", Command: "systemctl --no-block restart grapevine"},
		{On: FaultyNode, Text: "If the agent stops again, read its log", Command: "journalctl --no-pager -u grapevine -n 50"},
		{Text: "If you cannot log in, the whole node hangs. Look at {node} from outside: its console, its hypervisor or cloud"},
	},
	Forms: map[Form]Variant{
		InPod: {Steps: []Step{
			{On: Kubectl, Text: "See the state of the agent's pod", Command: "kubectl get pods -A -o wide -l app.kubernetes.io/name=grapevine --field-selector spec.nodeName={node}"},
			{
				On:      Kubectl,
				Does:    Restart,
				Text:    "Replace the agent's pod",
				Command: "kubectl delete pod -A --wait=false -l app.kubernetes.io/name=grapevine --field-selector spec.nodeName={node}",
			},
			{Text: "If no new pod starts, the whole node may hang. Look at {node} from outside: its console, its hypervisor or cloud"},
			{Text: "If the pod is named grapevine-{node}, it is a static pod. To replace it, remove its manifest, and restore it when the pod has ended"},
		}},
	},
}
