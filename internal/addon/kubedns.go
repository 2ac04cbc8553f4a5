package addon

// kubeDNS is kube-dns. Its process dnsmasq is left out, because many hosts run one for other purposes.
var kubeDNS = &Addon{
	Name:      "kube-dns",
	Provides:  DNS,
	Workloads: []string{"kube-dns"},
	Processes: []string{"kube-dns"},
}
