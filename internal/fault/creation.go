package fault

// Creation is a system workload whose pods the API server refuses.
const Creation Name = "creation"

// The forms of Creation.
const (
	RefusedPods Form = "refused-pods" // the API server has said why
)

// CreationKind declares Creation.
var CreationKind = &Kind{
	Name:        Creation,
	Title:       "System pods cannot be created",
	Area:        ControlPlaneArea,
	Level:       Top,
	ClusterWide: true,
	Uses:        []Use{{Fault: Admission, AnyNode: true}, {Fault: Tokens, AnyNode: true}, {Fault: APIServer, AnyNode: true}},
	Reasons:     []Form{RefusedPods},
	Each:        true,
	ChangedBy:   []Thing{APIServerSetup, ControllerManagerSetup},
	Placeholder: "NAMESPACE/NAME",
	StepsFor:    []Form{RefusedPods},
	Steps: []Step{
		{Text: "Correct the quota, policy or service account that the error names. Then restart the rollout of {name}, or the next attempt may take 17 minutes"},
		{On: Kubectl, Text: "If the problem lasts, read why the API server refuses the pods", Command: "kubectl -n {namespace} get events --field-selector reason=FailedCreate"},
	},
}
