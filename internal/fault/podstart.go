package fault

import "github.com/grapevine-mesh/grapevine/internal/distro"

// PodStart is a node on which new pods do not start.
const PodStart Name = "pod-start"

// The forms of PodStart, in the order in which a pod meets them.
const (
	PodsIgnored    Form = "ignored"         // the kubelet gives them no status
	PodsRefused    Form = "refused"         // the kubelet does not admit them
	PodsUnprepared Form = "unprepared"      // the kubelet fails before it asks for a sandbox
	NoSandbox      Form = "no-sandbox"      // the runtime creates none
	NoPodNetwork   Form = "no-network"      // the network plugin fails
	NoPluginState  Form = "no-plugin-state" // it misses a file that its pod writes at each start, such as subnet.env of Flannel
	NoPodAddresses Form = "no-addresses"    // the network plugin has none left
	ImagesUnstored Form = "no-images"       // the node cannot store the images that it pulls
)

var listWaitingPods = Step{
	On:      Kubectl,
	Text:    "See which pods wait",
	Command: "kubectl get pods -A --field-selector spec.nodeName={node},status.phase=Pending",
}

// PodStartKind declares PodStart. It sets no condition, because a new node often has the same plugin, subnet or setting.
var PodStartKind = &Kind{
	Name:      PodStart,
	Title:     "New pods do not start",
	Area:      NodeArea,
	Level:     Cluster,
	Reasons:   []Form{NoPodNetwork, NoPluginState, NoPodAddresses},
	Uses:      []Use{{Fault: CRI}, {Fault: Kubelet}, {Fault: Lease}, {Fault: Overlay}, {Fault: APIServer, AnyNode: true}},
	ChangedBy: []Thing{KubeletSetup, RuntimeSetup, NetworkPluginSetup, InstallerFiles},
	Logs: []Log{
		{Program: distro.Runtime, Forms: []Form{NoSandbox, NoPodNetwork, NoPluginState, NoPodAddresses}, Topics: []string{"runpodsandbox"}, AboutPods: true},
		{Program: distro.Kubelet, Forms: []Form{NoSandbox, PodsUnprepared}, Topics: []string{"sandbox", "cgroup", "kube-api-access", "network is not ready"}, AboutPods: true},
		{Program: distro.Kubelet, Forms: []Form{PodsIgnored}, Topics: []string{"watch", "status for pod"}, AboutPods: true},
	},
	StepsFor: []Form{NoSandbox, PodsUnprepared},
	Steps: []Step{
		{On: FaultyNode, Text: "Read why the kubelet does not start the pods", Command: "{log kubelet}"},
		{On: FaultyNode, Text: "If the kubelet names the runtime or the CNI plugin, read their errors", Command: "{log runtime}"},
		listWaitingPods,
	},
	Forms: map[Form]Variant{
		PodsIgnored: {Steps: []Step{
			{On: FaultyNode, Text: "Restart the kubelet, so that it lists its pods again", Command: "{restart kubelet}"},
			{On: FaultyNode, Text: "If the pods still wait, read the log of the kubelet", Command: "{log kubelet}"},
		}},
		PodsRefused: {Steps: []Step{
			{On: Kubectl, Text: "Compare the reason with the resources, devices and labels of {node}", Command: "kubectl describe node {node}"},
			{On: FaultyNode, Text: "If the node has enough, restart the kubelet so that it counts its resources again", Command: "{restart kubelet}"},
		}},
		NoPodNetwork: {Steps: []Step{
			{On: FaultyNode, Text: "Compare the configuration and the programs of the CNI plugin with another node", Command: "{CNI configuration}; {CNI programs}"},
			{
				On:      Kubectl,
				Does:    Fix,
				Text:    "If a file is missing, delete the pod of the CNI plugin on {node}. Most plugins then install their files again",
				Command: "{network plugin}",
			},
			{On: FaultyNode, Text: "If no file is missing, read the errors of the CNI plugin", Command: "{log runtime}"},
		}},
		NoPluginState: {Steps: []Step{
			{On: Kubectl, Does: Fix, IsExact: true, Text: "Delete the pod of the CNI plugin on {node}. Its successor writes the missing file", Command: "{network plugin}"},
			{Text: "If the file stays missing, repair the pod of the CNI plugin. If the plugin was uninstalled, remove its configuration from {node}"},
		}},
		ImagesUnstored: {Steps: []Step{
			{On: FaultyNode, Text: "See which file system has no space or no inodes left", Command: "df -hl; df -il"},
			{Text: "Free space on the file system of the images, or enlarge it. If it is not full, fix the error above"},
		}},
		NoPodAddresses: {Steps: []Step{
			{On: FaultyNode, Text: "See which addresses the CNI plugin has reserved. Each file names its sandbox", Command: "grep -r . /var/lib/cni/networks"},
			{On: FaultyNode, Does: Fix, Text: "Delete the files of sandboxes that are not in this list", Command: "{sandboxes}"},
			{Text: "If all reserved addresses are in use, add addresses to the subnet or pool of the CNI plugin, or lower maxPods of the kubelet"},
		}},
	},
}
