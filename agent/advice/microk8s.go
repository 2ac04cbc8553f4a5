package advice

import "github.com/grapevine-mesh/grapevine/internal/fault"

var microk8sProcedures = procedures{
	{fault.Certificates, fault.Authority}: microk8sReplaceCA,
	{fault.Certificates, fault.KubeletClient}: {
		{
			Does:    fault.Fix,
			Text:    "MicroK8s renews this certificate when a node joins, and together with the CA. If {node} is the only node, replace the CA there, and skip the other steps",
			Command: "{renew CA}",
			If:      fault.OnServer,
		},
		drainNode,
		{On: fault.OneFaultyNode, Does: fault.Fix, Text: "Leave the cluster. The remaining pods of the node end", Command: "microk8s leave"},
		{
			Does:    fault.Fix,
			Text:    "On a server that stays, remove the node. Then type the command that this prints on {node}, for a worker with --worker",
			Command: "microk8s remove-node {node}; microk8s add-node",
		},
	},
}

var microk8sReplaceCA = []fault.Step{
	{Does: fault.Fix, Text: "A new CA interrupts the whole cluster. Drain all nodes but one server, and type this on each of them", Command: "microk8s leave"},
	{Does: fault.Fix, Text: "On the remaining server, remove them with microk8s remove-node. Then replace the CA and all certificates", Command: "{renew CA}"},
	{Does: fault.Fix, Text: "On that server, print the command with which a node joins again, once for each node", Command: "microk8s add-node"},
}
