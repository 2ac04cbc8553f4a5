package fault

// Volume is a mounted volume of a pod of which the kernel reports errors.
const Volume Name = "volume"

// VolumeKind declares Volume. It sets no condition, because another node would have the same storage.
var VolumeKind = &Kind{
	Name:      Volume,
	Title:     "Volumes of pods fail",
	Area:      NodeArea,
	Level:     Outside,
	Uses:      []Use{{Fault: HostNetwork}},
	ChangedBy: []Thing{Machine},
	Avoid:     "Do not replace the node: it may hold replicas of the storage.",
	Steps: []Step{
		{On: Kubectl, Text: "Find the claim and the storage system of the volume, and check that system", Command: "kubectl describe pv VOLUME"},
		{On: Kubectl, Does: Fix, Text: "When the storage works, restart the pod, so that the volume is mounted again", Command: "kubectl -n NAMESPACE delete pod NAME --wait=false"},
	},
}
