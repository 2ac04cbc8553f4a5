package addon

// nodeLocalDNS is NodeLocal DNSCache. Kubespray calls it nodelocaldns.
var nodeLocalDNS = &Addon{
	Name:      "node-local-dns",
	Provides:  DNSCache,
	Workloads: []string{"node-local-dns", "nodelocaldns", "nodelocaldns-second"},
	Processes: []string{"node-cache"},
}
