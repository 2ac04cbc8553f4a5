package fault

// Rights is a system workload whose service account lacks a right that its program needs.
const Rights Name = "rights"

// RightsKind declares Rights.
var RightsKind = &Kind{
	Name:        Rights,
	Title:       "A system program lacks a right",
	Area:        ControlPlaneArea,
	Level:       Top,
	ClusterWide: true,
	Reasons:     []Form{""}, // its only form
	Each:        true,
	ChangedBy:   []Thing{APIServerSetup},
	Steps: []Step{
		{
			On: Kubectl, Does: Fix,
			Text:    "Restore the ClusterRole of NAME and its binding from the manifest that has installed it. See which of them exist",
			Command: "kubectl get clusterroles,clusterrolebindings -o wide | grep NAME",
		},
		{Does: Wait, Text: "Wait a minute: the pods of NAME try again, and need no restart"},
	},
}
