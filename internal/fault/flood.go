package fault

// Flood is a client that sends an API server too many requests at once.
const Flood Name = "flood"

// The forms of Flood.
const (
	OneClient Form = "one-client" // the API server has named it
)

// FloodKind declares Flood.
var FloodKind = &Kind{
	Name:        Flood,
	Title:       "A client floods the API server",
	Area:        ControlPlaneArea,
	Level:       Cluster,
	Uses:        []Use{{Fault: Etcd, AnyNode: true}, {Fault: EtcdQuorum, AnyNode: true}},
	Reasons:     []Form{OneClient},
	Each:        true,
	ChangedBy:   []Thing{APIServerSetup},
	Placeholder: "USER",
	Avoid:       "Do not restart the API server: the client moves on to the next one.",
	StepsFor:    []Form{OneClient},
	Steps: []Step{
		{Text: "Stop or scale down the client that authenticates as {subject}"},
		{On: Kubectl, Does: Fix, Text: "If the client has to run, give it a FlowSchema with a low priority level. List the existing FlowSchemas", Command: "kubectl get flowschemas"},
	},
}
