package addon

// The ingress controllers are known only by their images: their namespaces and workloads have any names.
var (
	// ingressNginx has another image in RKE2.
	ingressNginx = &Addon{
		Name:     "ingress-nginx",
		Provides: Ingress,
		Images:   []string{"ingress-nginx/controller", "ingress-nginx/controller-chroot", "nginx-ingress-controller"},
	}
	// nginxIngress is the controller of F5.
	nginxIngress   = &Addon{Name: "nginx-ingress", Provides: Ingress, Images: []string{"nginx/nginx-ingress", "nginx-plus-ingress"}}
	haproxyIngress = &Addon{Name: "haproxy-ingress", Provides: Ingress, Images: []string{"haproxytech/kubernetes-ingress", "haproxy-ingress"}}
	kong           = &Addon{Name: "kong", Provides: Ingress, Images: []string{"kong/kubernetes-ingress-controller"}}
	// traefik is also a proxy of applications. It then reads nothing from Kubernetes.
	traefik = &Addon{Name: "traefik", Provides: Ingress, Images: []string{"traefik", "mirrored-library-traefik"}, ImageArg: "--providers.kubernetes"}
	// contour is the pod of Envoy, which has a container of Contour. It goes on serving without the other pods of Contour.
	contour = &Addon{Name: "contour", Provides: Ingress, Images: []string{"projectcontour/contour"}, ImageArg: "shutdown-manager"}
	// serviceLB is the load balancer of k3s and RKE2. It has a DaemonSet for each Service, and uses the addresses of the nodes.
	serviceLB = &Addon{Name: "servicelb", Provides: Ingress, Images: []string{"klipper-lb"}}
)
