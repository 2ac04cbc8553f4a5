package addon

// nginxProxy is what Kubespray runs on workers. Its process is left out, because any web server may be an nginx.
var nginxProxy = &Addon{
	Name:       "nginx-proxy",
	Provides:   APIAccess,
	StaticPods: []string{"nginx-proxy"},
	Units:      []string{"nginx-proxy"},
}
