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

// podsUseIPv6 reports whether IPv6 is the only or the first family of Services.
func (c *checker) podsUseIPv6() bool {
	dns := c.env.Files.Kubelet().ClusterDNS
	return len(dns) > 0 && strings.Contains(dns[0], ":")
}

func (c *checker) judgeForwarding(subject *check.Subject) {
	setting := "net.ipv4.ip_forward"
	if c.podsUseIPv6() {
		setting = "net.ipv6.conf.all.forwarding"
	}
	value, err := c.proc.SysctlInts(setting)
	switch {
	case err != nil:
		subject.Unknown("does not show whether it forwards packets of pods: %v", err)
	case value[0] == 0:
		subject.Critical("does not forward packets of pods: %s is 0", setting).Is(fault.Forwarding).Breaks(fault.Overlay)
	}
}
