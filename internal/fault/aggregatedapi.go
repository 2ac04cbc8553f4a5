package fault

// AggregatedAPI is an APIService that is not available.
const AggregatedAPI Name = "aggregated-api"

// The forms of AggregatedAPI.
const (
	NoService Form = "no-service" // its Service or the port of that does not exist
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
	ChangedBy:   []Thing{APIServerSetup, Credentials},
	Placeholder: "APISERVICE",
	Steps: []Step{
		{On: Kubectl, Text: "See which Service is behind the API", Command: "kubectl get apiservice {subject}"},
		{Text: "Repair the pods of the API's Service. If they are ready, let the control plane reach their port"},
	},
	Forms: map[Form]Variant{
		NoService: {Steps: []Step{
			{Text: "Install the program that serves {subject} again, with its Service"},
			{On: Kubectl, Text: "If the program was removed on purpose, remove its API, too", Command: "kubectl delete apiservice {subject}"},
		}},
	},
}
