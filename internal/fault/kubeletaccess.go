package fault

import "github.com/grapevine-mesh/grapevine/internal/distro"

// KubeletAccess is a running kubelet to which an API server cannot connect.
const KubeletAccess Name = "kubelet-access"

// NoCertificate is the form of KubeletAccess in which the kubelet has no serving certificate.
const NoCertificate Form = "no-certificate"

// KubeletAccessKind declares KubeletAccess.
var KubeletAccessKind = &Kind{
	Name:       KubeletAccess,
	Title:      "The control plane does not reach a kubelet",
	Area:       ControlPlaneArea,
	Level:      Top,
	Uses:       []Use{{Fault: Kubelet}, {Fault: HostNetwork}},
	ChangedBy:  []Thing{APIServerSetup, KubeletSetup, InstallerFiles},
	Reasons:    []Form{NoCertificate},
	BlamedLogs: []Log{{Program: distro.Kubelet, Forms: []Form{NoCertificate}, Topics: []string{"no serving certificate"}, AnyLevel: true, MayBeOld: true}},
	Steps: []Step{
		{On: FaultyNode, Text: "Look for a rule that blocks the port of the kubelet, and also in firewalls between the nodes", Command: "iptables-save | grep -E '10250|INPUT'"},
		{On: FaultyNode, Text: "See at which address the kubelet listens", Command: "ss -ltn sport = :10250"},
	},
	Forms: map[Form]Variant{
		NoCertificate: {Title: "A kubelet has no serving certificate", Steps: []Step{
			{
				On: Kubectl, Does: Fix, IsExact: true,
				Text:    "Find the newest certificate request of {node} that is Pending, and approve it with kubectl certificate approve",
				Command: "kubectl get csr --field-selector spec.signerName=kubernetes.io/kubelet-serving",
			},
			{Text: "If no program approves such requests, install one, or turn serverTLSBootstrap of the kubelet off. Each renewal needs an approval"},
			{On: FaultyNode, Text: "If there is no request, read the log of the kubelet", Command: "{log kubelet}"},
		}},
	},
}
