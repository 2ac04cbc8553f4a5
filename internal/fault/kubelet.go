package fault

import "github.com/grapevine-mesh/grapevine/internal/distro"

// Kubelet is an unhealthy kubelet.
const Kubelet Name = "kubelet"

// KubeletKind declares Kubelet.
var KubeletKind = &Kind{
	Name:      Kubelet,
	Title:     "The kubelet is unhealthy",
	Area:      NodeArea,
	Level:     Cluster,
	StarvedOf: Resources,
	Uses:      []Use{{Fault: CRI}},
	ChangedBy: []Thing{KubeletSetup, InstallerFiles, Credentials},
	Logs:      []Log{{Program: distro.Kubelet}},
	Steps: []Step{
		{On: FaultyNode, Text: "Restart the kubelet", Command: "{restart kubelet}"},
		{On: FaultyNode, Text: "If the kubelet stops again, read its log", Command: "{log kubelet}"},
	},
	Forms: map[Form]Variant{Unexplained: lookBeforeRestart("the kubelet", "{log kubelet}", "{restart kubelet}")},
}
