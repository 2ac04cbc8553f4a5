//go:build linux

package collectors

import (
	"github.com/grapevine-mesh/grapevine/collectors/apiserver"
	"github.com/grapevine-mesh/grapevine/collectors/certificates"
	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/clock"
	"github.com/grapevine-mesh/grapevine/collectors/cluster"
	"github.com/grapevine-mesh/grapevine/collectors/controllermanager"
	"github.com/grapevine-mesh/grapevine/collectors/cri"
	"github.com/grapevine-mesh/grapevine/collectors/custom"
	"github.com/grapevine-mesh/grapevine/collectors/disk"
	"github.com/grapevine-mesh/grapevine/collectors/dns"
	"github.com/grapevine-mesh/grapevine/collectors/docker"
	"github.com/grapevine-mesh/grapevine/collectors/etcd"
	"github.com/grapevine-mesh/grapevine/collectors/hostnetwork"
	"github.com/grapevine-mesh/grapevine/collectors/kernel"
	"github.com/grapevine-mesh/grapevine/collectors/kubelet"
	"github.com/grapevine-mesh/grapevine/collectors/link"
	"github.com/grapevine-mesh/grapevine/collectors/meshhealth"
	"github.com/grapevine-mesh/grapevine/collectors/mtu"
	"github.com/grapevine-mesh/grapevine/collectors/notifications"
	"github.com/grapevine-mesh/grapevine/collectors/overlay"
	"github.com/grapevine-mesh/grapevine/collectors/pods"
	"github.com/grapevine-mesh/grapevine/collectors/scheduler"
	"github.com/grapevine-mesh/grapevine/collectors/service"
	"github.com/grapevine-mesh/grapevine/collectors/system"
	"github.com/grapevine-mesh/grapevine/collectors/textfile"
	"github.com/grapevine-mesh/grapevine/collectors/traffic"
	"github.com/grapevine-mesh/grapevine/smoke"
)

// list has all checks in the order in which their areas show them. A new check is a package and a line here.
var list = []check.Check{
	etcd.Check,
	apiserver.Check,
	scheduler.Check,
	controllermanager.Check,
	cluster.Check,
	certificates.Check,

	kubelet.Check,
	pods.Check,
	cri.Check,
	docker.Check,
	disk.Check,
	system.Check,
	kernel.Check,

	link.Check,
	hostnetwork.Check,
	overlay.Check,
	mtu.Check,
	service.Check,
	traffic.Check,
	dns.Check,
	clock.Check,
	meshhealth.Check,

	smoke.Check,
	custom.Check,
	textfile.Check,
	notifications.Check,
}
