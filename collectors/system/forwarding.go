package system

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// checkForwarding needs the network namespace of the node. In another one, the kernel shows the
// settings of that namespace.
func (c *checker) checkForwarding(r *check.Report) {
	own, ownErr := os.Readlink("/proc/self/ns/net")
	host, hostErr := os.Readlink(filepath.Join(c.env.Files.Proc, "1/ns/net"))
	if ownErr == nil && hostErr == nil && own != host {
		return
	}
	if !c.forwardsForPods() {
		return
	}
	subject := r.About("forwarding", "node "+c.env.Node)
	c.judgeForwarding(subject)
	c.judgeBridge(subject)
}

// forwardsForPods is false for the hosts of an external etcd, whose pods have no network of their own, and
// for a node on which k3s or RKE2 has not run since it was booted: they set forwarding when they start.
func (c *checker) forwardsForPods() bool {
	if c.env.Files.Standalone() && len(c.env.Files.Kubelet().ClusterDNS) == 0 {
		return false
	}
	mark := c.env.Files.Installation().Distro().ForwardingMark
	if mark == "" {
		return true
	}
	_, err := c.env.Files.Stat(mark)
	return err == nil
}

func (c *checker) judgeForwarding(subject *check.Subject) {
	setting := "net.ipv4.ip_forward"
	if dns := c.env.Files.Kubelet().ClusterDNS; len(dns) > 0 && strings.Contains(dns[0], ":") {
		setting = "net.ipv6.conf.all.forwarding" // the pods have no IPv4 addresses
	}
	value, err := c.proc.SysctlInts(setting)
	switch {
	case err != nil:
		subject.Unknown("does not show whether it forwards packets of pods: %v", err)
	case value[0] == 0:
		subject.Critical("does not forward packets of pods: %s is 0", setting).Is(fault.Forwarding).Breaks(fault.Overlay)
	}
}

// judgeBridge reports nothing if no pods are connected to the bridge: other network plugins leave an
// empty one.
func (c *checker) judgeBridge(subject *check.Subject) {
	pods, _ := filepath.Glob(filepath.Join(c.env.Files.Sys, "class/net/cni0/brif/*"))
	if len(pods) == 0 {
		return
	}
	value, err := c.proc.SysctlInts("net.bridge.bridge-nf-call-iptables")
	if err != nil || value[0] == 0 {
		subject.Warning("has Services that fail for pods on the same node: load br_netfilter and set net.bridge.bridge-nf-call-iptables to 1").Breaks(fault.Service)
	}
}
