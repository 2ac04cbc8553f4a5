package advice

import "github.com/grapevine-mesh/grapevine/internal/fault"

// rancherProcedures returns those of k3s or RKE2.
func rancherProcedures(product string) procedures {
	return procedures{
		{fault.Certificates, fault.Authority}: {
			{Text: "Copy the script contrib/util/rotate-default-ca-certs.sh from the source of k3s to one server. It is for the CAs that the cluster has created itself"},
			{
				Text:    "On that server, create new CAs that the old ones have signed. Note the new tokens",
				Command: "PRODUCT=" + product + " DATA_DIR={data} bash rotate-default-ca-certs.sh",
			},
			{Text: "On that server, store the new CAs in the cluster", Command: "{renew CA}"},
			{Text: "Give the new tokens to the nodes that have joined with a secure token. Then restart " + product + " on each node, servers first, and replace your kubeconfig"},
		},
		{fault.Certificates, fault.KubeletClient}: {
			{On: fault.FaultyNode, Text: "Restart the service, which gets a new certificate from a server", Command: "{restart kubelet}"},
		},
	}
}
