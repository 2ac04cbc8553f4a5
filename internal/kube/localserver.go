package kube

import (
	"cmp"
	"net"

	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// LocalServerName is in the certificate of each API server. If clients use a load balancer, the address of the node need not be.
const LocalServerName = "kubernetes.default.svc"

// LocalServer returns a URL that leads only to the API server on this node. The address that it advertises may be
// that of a load balancer.
func LocalServer(instance nodefiles.Instance) string {
	host := "127.0.0.1"
	bound := net.ParseIP(instance.Flags["bind-address"])
	advertised := net.ParseIP(instance.Flags["advertise-address"])
	switch {
	case bound != nil && !bound.IsUnspecified():
		host = bound.String()
	case advertised != nil && hostaddr.IsOwn(advertised.String()):
		host = advertised.String()
	}
	return "https://" + net.JoinHostPort(host, cmp.Or(instance.Flags["secure-port"], "6443"))
}
