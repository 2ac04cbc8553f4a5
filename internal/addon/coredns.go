package addon

// coreDNS is CoreDNS. Its pods usually have the label of kube-dns, which it has replaced.
var coreDNS = &Addon{
	Name:      "coredns",
	Provides:  DNS,
	Workloads: []string{"coredns", "coredns-coredns"},
	Apps:      []string{"kube-dns", "coredns"},
	Processes: []string{"coredns"},
}

// Where the Service and the pods of cluster DNS are, with either server.
const (
	DNSNamespace = "kube-system"
	DNSSelector  = AppLabel + "=kube-dns"
)

// The commands for cluster DNS.
const (
	ListDNSPods    = inDNSNamespace + "get deployment,pods -o wide -l " + DNSSelector
	ShowDNSLogs    = inDNSNamespace + "logs -l " + DNSSelector + " --prefix --tail=30"
	StartDNSPods   = inDNSNamespace + "scale deployment -l " + DNSSelector + " --replicas=2"
	EditDNSService = inDNSNamespace + "edit service kube-dns"
	SelectDNSPods  = inDNSNamespace + "set selector service kube-dns " + DNSSelector

	inDNSNamespace = "kubectl -n " + DNSNamespace + " "
)
