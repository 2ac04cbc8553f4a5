package advice

import "github.com/grapevine-mesh/grapevine/internal/fault"

// k0sToken writes the file with which a kubelet of k0s gets new credentials, if it has no kubelet.conf.
const k0sToken = "(umask 077; k0s token create --role worker --expiry 1h | base64 -d | gunzip >kubelet-bootstrap.conf)"

var k0sProcedures = procedures{
	{fault.Certificates, fault.Authority}: {
		{
			Does:    fault.Fix,
			Text:    "k0s cannot renew a CA. These steps replace that of Kubernetes while the whole cluster is down. On one server, make a backup",
			Command: "k0s backup --save-path .",
		},
		{Does: fault.Fix, Text: "Stop k0s on all nodes", Command: "k0s stop"},
		{Text: "On all nodes, move away those of these files that they have in {data}: pki/ca.crt, pki/ca.key, pki/sa.pub, pki/sa.key, kubelet.conf and kubelet/pki"},
		{Text: "Reboot one server, which creates the four files in pki again. Copy them to the other servers, and reboot those"},
		{Does: fault.Fix, Text: "On one server, create a token for the workers", Command: k0sToken},
		{Text: "Copy kubelet-bootstrap.conf to {data} on each worker, and reboot it: all its pods end. Then replace your kubeconfig"},
	},
	{fault.Certificates, fault.KubeletClient}: {
		{On: fault.Server, Does: fault.Fix, Text: "Create a token", Command: k0sToken},
		{Text: "Copy kubelet-bootstrap.conf to {data} on {node}"},
		{
			On:      fault.FaultyNode,
			Does:    fault.Fix,
			Text:    "Move the old credentials away, and restart k0s, which requests new ones",
			Command: "mv {data}/kubelet.conf {data}/kubelet/pki $(mktemp -d); {restart kubelet}",
		},
	},
}
