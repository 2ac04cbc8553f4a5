package fault

import "github.com/grapevine-mesh/grapevine/internal/distro"

// PodStorage is a storage driver or server whose volumes cannot be attached or mounted.
const PodStorage Name = "pod-storage"

// PodStorageKind declares PodStorage.
var PodStorageKind = &Kind{
	Name:        PodStorage,
	Title:       "New pods do not get their volumes",
	Area:        NodeArea,
	Level:       Cluster,
	Uses:        []Use{{Fault: Kubelet}, {Fault: Lease}, {Fault: Disk}},
	Each:        true,
	ChangedBy:   []Thing{KubeletSetup, InstallerFiles},
	Placeholder: "STORAGE",
	Logs:        []Log{{Program: distro.Kubelet, Topics: []string{"kubernetes.io/csi", "kubernetes.io/nfs", "kubernetes.io/iscsi", "kubernetes.io/fc"}, AboutPods: true}},
	Steps: []Step{
		{On: Kubectl, Text: "See which storage drivers are registered on {node}", Command: "kubectl describe csinode {node}"},
		{On: Kubectl, Does: Fix, Text: "If the storage driver is missing, repair its pod", Command: "kubectl get pods -A -o wide --field-selector spec.nodeName={node}"},
		{On: FaultyNode, Text: "If the driver is registered, read what {subject} answers, and repair it or the network to it", Command: "{log kubelet}"},
	},
}
