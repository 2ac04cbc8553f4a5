package addon

// haproxy is HAProxy as the load balancer of the API servers. Its process is left out, because ingress controllers run it, too.
var haproxy = &Addon{
	Name:       "haproxy",
	Provides:   APIAccess,
	StaticPods: []string{"haproxy"},
	Units:      []string{"haproxy"},
}
