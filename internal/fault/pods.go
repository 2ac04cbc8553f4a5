package fault

// Pods is a system pod that does not run or is not ready.
const Pods Name = "pods"

// The forms of Pods.
const (
	NeverRan Form = "never-ran"
	Crashes  Form = "crashes"
)

// PodsKind declares Pods.
var PodsKind = &Kind{
	Name:        Pods,
	Title:       "System pods do not run",
	Area:        NodeArea,
	Level:       Top,
	OfPrograms:  true,
	Uses:        []Use{{Fault: Kubelet}, {Fault: APIServer, AnyNode: true}, {Fault: Service}},
	Each:        true,
	Late:        true,
	ChangedBy:   []Thing{OtherManifests},
	Placeholder: "NAMESPACE/POD",
	Logs:        []Log{{SubjectPod: true, Forms: []Form{"", Crashes}}},
	Steps: []Step{
		{On: Kubectl, Text: "Read the events of the pod", Command: "kubectl -n {namespace} get events --field-selector involvedObject.name={name}"},
		{On: Kubectl, Text: "Read the log of the pod", Command: "kubectl -n {namespace} logs {name} --tail=50"},
	},
	Forms: map[Form]Variant{
		NeverRan: {Steps: []Step{
			{On: Kubectl, Text: "Read the events of the pod", Command: "kubectl -n {namespace} get events --field-selector involvedObject.name={name}"},
			{On: FaultyNode, Text: "If the image cannot be pulled, see what the registry answers", Command: "{pull image}"},
		}},
		Crashes: {Steps: []Step{
			{On: Kubectl, Text: "Read the log of the pod's last run", Command: "kubectl -n {namespace} logs {name} --previous --tail=50"},
			{Text: "If the pod's configuration is wrong, correct the ConfigMap and delete the pod"},
			{On: Kubectl, Does: Fix, Text: "If a new image makes the pod crash, undo the rollout", Command: "kubectl -n {namespace} rollout undo WORKLOAD"},
		}},
	},
}
