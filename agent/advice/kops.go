package advice

import "github.com/grapevine-mesh/grapevine/internal/fault"

const kopsRollOut = " && kops update cluster --yes && kops rolling-update cluster --yes"

var kopsProcedures = procedures{
	{fault.Certificates, ""}:                  kopsReplaceNode,
	{fault.Certificates, fault.KubeletClient}: kopsReplaceNode,
	{fault.Certificates, fault.KubeletServer}: kopsReplaceNode,
	{fault.Certificates, fault.Authority}: {
		{Does: fault.Fix, Text: "Where kops works: Add new CAs. This replaces all nodes, as do steps 3 and 5", Command: "kops create keypair all" + kopsRollOut},
		{Does: fault.Fix, Text: "Give the new CA to all clients of the API", Command: "kops export kubeconfig"},
		{Does: fault.Fix, Text: "Sign with the new CAs", Command: "kops promote keypair all" + kopsRollOut},
		{Does: fault.Fix, Text: "Get new credentials for all administrators", Command: "kops export kubeconfig --admin"},
		{Does: fault.Fix, Text: "Stop trusting the old CAs", Command: "kops distrust keypair all" + kopsRollOut},
	},
}

var kopsReplaceNode = []fault.Step{
	{
		Does:    fault.Fix,
		Text:    "Where kops works: Replace {node}, because kOps issues certificates when it sets up a node. This drains the node and deletes its machine. Replace one node at a time",
		Command: "kops delete instance {node} --yes",
	},
	{
		Text:    "If no API server answers, find the ID of the machine in your cloud, and delete it without a drain: all its pods end",
		Command: "kops delete instance ID --cloudonly --yes",
	},
}
