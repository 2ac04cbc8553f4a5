package addon

// haproxy is HAProxy as the load balancer of the API servers.
var haproxy = &Addon{
	Name:      "haproxy",
	Provides:  APIAccess,
	Workloads: []string{"haproxy"},
	Processes: []string{"haproxy"},
}
