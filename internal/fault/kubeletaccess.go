package fault

// KubeletAccess is a running kubelet to which an API server cannot connect.
const KubeletAccess Name = "kubelet-access"

// KubeletAccessKind declares KubeletAccess.
var KubeletAccessKind = &Kind{
	Name:      KubeletAccess,
	Title:     "The control plane does not reach a kubelet",
	Area:      ControlPlaneArea,
	Level:     Top,
	Uses:      []Use{{Fault: Kubelet}, {Fault: HostNetwork}},
	ChangedBy: []Thing{APIServerSetup, KubeletSetup, InstallerFiles, Credentials},
	Steps: []Step{
		{On: FaultyNode, Text: "Look for a rule that blocks the port of the kubelet, and also in firewalls between the nodes", Command: "iptables-save | grep -E '10250|INPUT'"},
		{On: FaultyNode, Text: "See at which address the kubelet listens", Command: "ss -ltn sport = :10250"},
		{On: Kubectl, Text: "If the TLS handshake fails, see whether the kubelet's certificate waits for approval", Command: "kubectl get csr"},
	},
}
