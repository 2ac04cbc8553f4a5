package advice

import "github.com/grapevine-mesh/grapevine/internal/fault"

var managedProcedures = procedures{
	{fault.Certificates, ""}:                  replaceNode,
	{fault.Certificates, fault.KubeletClient}: replaceNode,
	{fault.Certificates, fault.Authority}:     replaceCA,
}

var drainNode = fault.Step{
	On:      fault.Kubectl,
	Does:    fault.Fix,
	Text:    "Move the pods away from {node}",
	Command: "kubectl drain {node} --ignore-daemonsets --delete-emptydir-data --timeout=5m",
}

var replaceNode = []fault.Step{
	drainNode,
	{Text: "Replace the machine of {node} in its node group. The new one gets new certificates, and the data on the old disk is lost"},
}

var replaceCA = []fault.Step{
	{On: fault.Server, Text: "Replace the CA with the tool that has created the cluster"},
	{Text: "Replace all nodes, so that they trust the new CA"},
}
