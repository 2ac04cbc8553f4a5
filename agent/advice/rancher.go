package advice

import "github.com/grapevine-mesh/grapevine/internal/fault"

// rancherProcedures returns those of k3s or RKE2.
func rancherProcedures(product string) procedures {
	return procedures{
		{fault.Certificates, fault.Authority}: {
			{Text: "Copy the script contrib/util/rotate-default-ca-certs.sh from the source of k3s to one server. It is for the CAs that the cluster has created itself"},
			{
				Does:    fault.Fix,
				Text:    "On that server, create new CAs that the old ones have signed. Note the new tokens",
				Command: "PRODUCT=" + product + " DATA_DIR={data} bash rotate-default-ca-certs.sh",
			},
			{Does: fault.Fix, Text: "On that server, store the new CAs in the cluster", Command: "{renew CA}"},
			{Text: "Give the new tokens to the nodes that have joined with a secure token. Then restart " + product + " on each node, servers first, and replace your kubeconfig"},
		},
		{fault.Certificates, fault.KubeletClient}: {
			{On: fault.FaultyNode, Does: fault.Fix, Text: "Restart the service, which gets a new certificate from a server", Command: "{restart kubelet}"},
		},
	}
}

// lastResorts has, by the name of the installation, the steps for a quorum of etcd that does not come back.
var lastResorts = map[string][]fault.Step{
	"k3s":  resetCluster("k3s", "k3s"),
	"rke2": resetCluster("rke2", "rke2-server"),
}

func resetCluster(product, service string) []fault.Step {
	return []fault.Step{{
		Does: fault.Fix,
		Text: "Only if the other servers are gone for good, reset etcd to one member on one remaining server. First remove \"server\" from its configuration. " +
			"Writes that it has missed are lost, and if another server still runs, you get two clusters. The others join again without their {data}/server/db",
		Command: "systemctl stop " + service + "; " + product + " server --cluster-reset --data-dir={data}; systemctl --no-block start " + service,
	}}
}
