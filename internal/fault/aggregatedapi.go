package fault

// AggregatedAPI is an APIService that is not available.
const AggregatedAPI Name = "aggregated-api"

// The forms of AggregatedAPI.
const (
	NoService   Form = "no-service"   // its Service or the port of that does not exist
	UnreadyPods Form = "unready-pods" // the Service has pods, and none of them is ready. DNS has this form, too
)

// AggregatedAPIKind declares AggregatedAPI.
var AggregatedAPIKind = &Kind{
	Name:        AggregatedAPI,
	Title:       "An aggregated API is not available",
	Area:        ControlPlaneArea,
	Level:       Top,
	ClusterWide: true,
	NeedsAction: true,
	Uses:        []Use{{Fault: Tokens, AnyNode: true}, {Fault: APIServer, AnyNode: true}},
	Reasons:     []Form{NoService},
	Each:        true,
	ChangedBy:   []Thing{APIServerSetup},
	Placeholder: "APISERVICE",
	BlamedLogs:  []Log{{SubjectPod: true, Forms: []Form{UnreadyPods}, MayBeOld: true}},
	Steps: []Step{
		{On: Kubectl, Text: "See which Service is behind the API", Command: "kubectl get apiservice {subject}"},
		{Text: "Repair the pods of the API's Service. If they are ready, let the control plane reach their port"},
	},
	Forms: map[Form]Variant{
		UnreadyPods: {Steps: []Step{
			{On: Kubectl, Text: "Read the log of the pod that serves the API", Command: "kubectl -n NAMESPACE logs POD --all-containers --tail=50"},
			{On: Kubectl, Text: "If the log has no error, read the events of the pod", Command: "kubectl -n NAMESPACE describe pod POD"},
		}},
		NoService: {Steps: []Step{
			{Text: "Install the program that serves {subject} again, with its Service"},
			{On: Kubectl, Does: Fix, Text: "If the program was removed on purpose, remove its API, too", Command: "kubectl delete apiservice {subject} --wait=false"},
		}},
	},
}
