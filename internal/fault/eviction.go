package fault

// Eviction is a kubelet that evicts pods because of a high threshold, although its node is not short of anything.
const Eviction Name = "eviction"

// EvictionKind declares Eviction.
var EvictionKind = &Kind{
	Name:        Eviction,
	Title:       "The kubelet evicts pods because of its threshold",
	Area:        NodeArea,
	Level:       Cluster,
	NeedsAction: true,
	Reasons:     []Form{""}, // its only form
	ChangedBy:   []Thing{KubeletSetup, InstallerFiles},
	Steps: []Step{
		{On: FaultyNode, Does: Fix, Text: "Lower the threshold in evictionHard or evictionSoft of the kubelet. It is the amount that has to stay free"},
		{On: FaultyNode, Text: "Restart the kubelet, which reads its thresholds at its start", Command: "{restart kubelet}"},
	},
}
