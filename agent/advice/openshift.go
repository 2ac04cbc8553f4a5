package advice

import "github.com/grapevine-mesh/grapevine/internal/fault"

var openshiftProcedures = procedures{
	{fault.Certificates, ""}:              openshiftRenewal,
	{fault.Certificates, fault.Authority}: openshiftRenewal,
	{fault.Certificates, fault.KubeletClient}: {
		{On: fault.Kubectl, Text: "See the requests of node-bootstrapper, and find the pending one for {node}", Command: "kubectl describe csr"},
		{On: fault.Kubectl, Does: fault.Fix, Text: "Approve the pending request. A request for the serving certificate may follow", Command: "kubectl certificate approve REQUEST"},
	},
	{fault.DNS, ""}:                  openshiftDNS,
	{fault.DNS, fault.NoEndpoints}:   openshiftDNS,
	{fault.DNS, fault.WrongSelector}: openshiftDNS,
}

var openshiftRenewal = []fault.Step{
	{On: fault.Kubectl, Text: "Operators renew the certificates. See which one is degraded, and repair what it names", Command: "kubectl get clusteroperators"},
	{On: fault.Kubectl, Text: "If the cluster was switched off, list the certificate requests of its nodes, and approve the valid ones", Command: "kubectl get csr"},
}

var openshiftDNS = []fault.Step{
	{On: fault.Kubectl, Text: "See whether the DNS pods run", Command: "kubectl -n openshift-dns get daemonset,pods -o wide"},
	{
		On:      fault.Kubectl,
		Text:    "If the DNS pods run or crash, read their logs",
		Command: "kubectl -n openshift-dns logs -l dns.operator.openshift.io/daemonset-dns=default -c dns --prefix --tail=30",
	},
	{On: fault.Kubectl, Text: "See what the DNS operator reports", Command: "kubectl describe clusteroperator dns"},
}
