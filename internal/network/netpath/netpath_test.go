package netpath

import (
	"net/netip"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/thread"
)

// node has a bridge for pods, a tunnel, and the rules of kube-proxy.
const node = `
ip -batch - <<END
link add eth0 up type bridge
address add 192.0.2.1/24 dev eth0
route add default via 192.0.2.254
link add cni0 up type bridge
address add 10.244.1.1/24 dev cni0
address add fd00:1::1/64 dev cni0 nodad
route add fd00:2::/64 dev eth0
link add flannel.1 up type vxlan id 1 dstport 8472
address add 10.244.1.0/32 dev flannel.1
route add 10.244.2.0/24 via 10.244.2.0 dev flannel.1 onlink
END
echo 1 >/proc/sys/net/ipv4/ip_forward
echo 1 >/proc/sys/net/ipv6/conf/all/forwarding
iptables-nft-restore <<END
*filter
-N KUBE-FORWARD
-A FORWARD -m comment --comment forwarding -j KUBE-FORWARD
-A KUBE-FORWARD -m conntrack --ctstate INVALID -j DROP
-A KUBE-FORWARD -m mark --mark 0x4000/0x4000 -j ACCEPT
-A KUBE-FORWARD -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
COMMIT
END
ipt() { iptables-nft "$@"; }
forward() { nft "table inet t { chain c { type filter hook forward priority 0; $1; }; }"; }
`

func TestObstacles(t *testing.T) {
	need.Cluster(t, "ip", "nft", "iptables-nft")
	addr := netip.MustParseAddr
	pod := addr("10.244.1.2")
	pods := func(i *Inspector) *Obstacle {
		return i.BetweenPods(Flow{Local: pod, Remote: addr("10.244.2.2"), Protocol: TCP})
	}
	pods6 := func(i *Inspector) *Obstacle {
		return i.BetweenPods(Flow{Local: addr("fd00:1::2"), Remote: addr("fd00:2::2"), Protocol: TCP})
	}
	dns := func(i *Inspector) *Obstacle { return i.ToService(pod, UDP, 53) }
	tunnel := func(i *Inspector) *Obstacle {
		return i.OverPodNetwork(Flow{Local: addr("10.244.1.0"), Remote: addr("10.244.2.0")}, addr("192.0.2.2"))
	}
	for _, c := range []struct {
		name    string
		inspect func(*Inspector) *Obstacle
		change  string
		want    string // empty: no obstacle
	}{
		{"healthy", pods, "", ""},
		{"policy of the chain", pods, "ipt -P FORWARD DROP", "the policy of chain FORWARD (table ip filter)"},
		{"the plugin accepts pods", pods, "ipt -P FORWARD DROP; ipt -A FORWARD -s 10.244.0.0/16 -j ACCEPT", ""},
		{"only Docker is accepted", pods, "ipt -P FORWARD DROP; ipt -A FORWARD -i docker0 -j ACCEPT", "the policy"},
		{"only one direction is accepted", pods, "ipt -P FORWARD DROP; ipt -A FORWARD -i cni+ -j ACCEPT", "the policy"},
		{"a mark may be accepted", pods, "ipt -P FORWARD DROP; ipt -A FORWARD -m mark --mark 1 -j ACCEPT", ""},
		{"a map accepts", pods, `forward 'policy drop; iifname vmap { "cni0": accept, "flannel.1": accept }'`, ""},
		{"a map accepts one direction", pods, `forward 'policy drop; iifname vmap { "cni0": accept }'`, "the policy"},
		{"an unknown expression may accept", pods, "forward 'policy drop; ip saddr != 1.2.3.4 rt mtu 1450 accept'", ""},
		{"a dormant table", pods, "forward drop; nft 'add table inet t { flags dormant; }'", ""},
		{"a rule in another chain", pods, "ipt -N X; ipt -A X -j REJECT; ipt -A FORWARD -j X", "rule 1 of chain X"},
		{"it may return before", pods, "ipt -N X; ipt -A X -m mark --mark 1 -j RETURN; ipt -A X -j DROP; ipt -A FORWARD -j X", ""},
		{"a rate limit", pods, "forward 'limit rate over 1000/second drop'", ""},
		{"network policy by address", pods, "ipt -A FORWARD -d 10.244.1.2 -j DROP", ""},
		{"network policy of Calico", pods, "ipt -N cali-FORWARD; ipt -A cali-FORWARD -j DROP; ipt -A FORWARD -j cali-FORWARD", ""},
		{"network policy, and a route for each pod", pods, "ip route add 10.244.1.2 dev cni0; ip route add blackhole 10.244.1.0/26; ipt -A FORWARD -d 10.244.1.2 -j DROP", ""},
		{"routing rule", pods, "ip rule add iif flannel.1 blackhole", "discards packets to 10.244.1.2"},
		{"no forwarding", pods, "echo 0 >/proc/sys/net/ipv4/ip_forward", "net.ipv4.ip_forward is 0"},
		{"the other family", pods6, "ipt -P FORWARD DROP", ""},
		{"IPv6", pods6, "forward 'ip6 saddr fd00::/16 drop'", "rule 1 of chain c (table inet t)"},
		{"port by iptables", dns, "ipt -A FORWARD -p udp --dport 53 -j DROP", "rule 2 of chain FORWARD"},
		{"port by nftables", dns, "forward 'meta l4proto { tcp, udp } th dport 50-60 drop'", "rule 1 of chain c"},
		{"other ports", dns, "ipt -A FORWARD -p udp --dport 54 -j DROP; forward 'udp dport { 1, 2 } drop; tcp dport 53 drop'", ""},
		{"healthy tunnel", tunnel, "", ""},
		{"missing route", tunnel, "ip route del 10.244.2.0/24", "no route to 10.244.2.0"},
		{"tunnel is down", tunnel, "ip link set flannel.1 down", "flannel.1 is down"},
		{"port of the tunnel", tunnel, "ipt -A INPUT -p udp --dport 8472 -j DROP", "UDP port 8472"},
		{"lost address", tunnel, "ip address flush flannel.1", "10.244.1.0 is on no interface"},
	} {
		t.Run(c.name, func(t *testing.T) {
			found := make(chan string)
			thread.Own(func() {
				defer close(found)
				if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
					t.Error(err)
					return
				}
				if out, err := exec.Command("sh", "-ec", node+c.change).CombinedOutput(); err != nil {
					t.Errorf("%v: %s", err, out)
				}
				if obstacle := c.inspect(&Inspector{}); obstacle != nil {
					found <- obstacle.Text
				}
			})
			if got, isFound := <-found; isFound != (c.want != "") || !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
