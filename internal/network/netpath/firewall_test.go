package netpath

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/thread"
)

const (
	tunnelPort   = 8472
	connectNodes = `ip -batch - <<END
link add eth0 up type veth peer name eth0 netns %d
address add 10.0.0.1/24 dev eth0
address add fd00::1/64 dev eth0 nodad
link set lo up
END`
	setUpPeer = `ip -batch - <<END
link set eth0 up
address add 10.0.0.2/24 dev eth0
address add fd00::2/64 dev eth0 nodad
END`
	shorthands = `
input() { nft "table inet t { ${2:-} chain c { type filter hook input priority 0; $1; }; }"; }
ipt() { printf '*%s\n%s\nCOMMIT\n' "${2:-filter}" "$1" | iptables-nft-restore; }
`
)

var (
	node4, peer4 = netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.0.2")
	node6, peer6 = netip.MustParseAddr("fd00::1"), netip.MustParseAddr("fd00::2")
)

// The rules are written in the styles that people and programs use. Each set has to drop some of the ports.
var ruleSets = []struct {
	name, rules string
	want        string // what drops the port of the tunnel
}{
	{"source ports", `ipt ':INPUT DROP
-A INPUT -p udp --sport 67 --dport 68 -j ACCEPT
-A INPUT -p udp --sport 53 -j ACCEPT
-A INPUT -p udp --sport 1024:65535 --dport 8473 -j ACCEPT
-A INPUT -p udp ! --dport 1:30000 -j ACCEPT
-A INPUT -p tcp ! --syn -j ACCEPT'`, "the policy of chain INPUT (table ip filter) drops the packets"},
	{"multiport and REJECT", `ipt '-A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT
-A INPUT -p tcp -m multiport --dports 22,8400:8500 -j ACCEPT
-A INPUT -p udp -m multiport --dports 53,8473:8480,30000:32767 -m comment --comment services -j ACCEPT
-A INPUT -p udp -m multiport --sports 53,123 -j ACCEPT
-A INPUT -p udp -m multiport --ports 8471 -j ACCEPT
-A INPUT -j REJECT --reject-with icmp-host-prohibited'`, "rule 6 of chain INPUT (table ip filter) drops the packets"},
	{"types and ranges of addresses", `ipt ':INPUT DROP
-A INPUT -m addrtype --dst-type BROADCAST,MULTICAST -j ACCEPT
-A INPUT -m addrtype ! --dst-type LOCAL -j ACCEPT
-A INPUT -m pkttype --pkt-type multicast -j ACCEPT
-A INPUT -m iprange --src-range 10.0.0.3-10.0.0.9 -j ACCEPT
-A INPUT -m iprange --src-range 10.0.0.1-10.0.0.2 -p udp --dport 8473 -j ACCEPT
-A INPUT -m conntrack ! --ctstate NEW -j ACCEPT
-A INPUT -p udp -m multiport ! --dports 8000:9000 -j ACCEPT
-A INPUT -m limit --limit 5/min -j LOG'`, "the policy of chain INPUT (table ip filter) drops the packets"},
	{"Calico", `ipt ':cali-PREROUTING -
-A PREROUTING -j cali-PREROUTING
-A cali-PREROUTING -j MARK --set-xmark 0x0/0xf0000
-A cali-PREROUTING -i cali+ -j MARK --set-xmark 0x40000/0x40000' raw
ipt ':INPUT DROP
:cali-INPUT -
:cali-wl-to-host -
:cali-from-host-endpoint -
-A INPUT -j cali-INPUT
-A INPUT -p udp --dport 8473 -j ACCEPT
-A cali-INPUT -p udp -m multiport --dports 8471 -m addrtype --dst-type LOCAL -j ACCEPT
-A cali-INPUT -i cali+ -g cali-wl-to-host
-A cali-INPUT -m mark --mark 0x10000/0x10000 -j ACCEPT
-A cali-INPUT -j MARK --set-xmark 0x0/0xf0000
-A cali-INPUT -j cali-from-host-endpoint
-A cali-INPUT -m mark --mark 0x10000/0x10000 -j ACCEPT
-A cali-wl-to-host -j ACCEPT
-A cali-from-host-endpoint -p udp --dport 53 -j MARK --set-xmark 0x10000/0x10000'`, "the policy of chain INPUT (table ip filter) drops the packets"},
	{"marks of earlier chains", `ipt '-A PREROUTING -p udp --dport 8473 -j MARK --set-mark 0x20000' mangle
nft 'table inet early { chain c { type filter hook input priority -10; udp dport 8471 meta mark set 0x20000; }; }'
ipt ':INPUT DROP
:KUBE-ROUTER-INPUT -
-A INPUT -j KUBE-ROUTER-INPUT
-A INPUT -m mark --mark 0x20000/0x20000 -j ACCEPT
-A KUBE-ROUTER-INPUT -p udp -m addrtype --dst-type LOCAL -m multiport --dports 30000:32767 -j RETURN'`, "the policy of chain INPUT (table ip filter) drops the packets"},
	{"no connection tracking", `ipt '-A PREROUTING -p udp --dport 8473 -j NOTRACK' raw
nft 'table inet early { chain c { type filter hook prerouting priority raw; udp dport 8471 notrack; }; }'
input 'policy drop; ct state untracked accept'`, "the policy of chain c (table inet t) drops the packets"},
	{"map of states, and indexes of interfaces", `input 'policy drop
ct state vmap { established: accept, related: accept, invalid: drop }
iif lo accept; iif != eth0 accept; meta pkttype { broadcast, multicast } accept; fib daddr type != local accept
udp sport 67 udp dport 68 accept; udp sport { 53, 123 } accept; iif eth0 udp dport 8473-8480 accept; udp dport != 1-30000 accept
tcp flags & (syn | ack) == syn tcp dport 8472 accept'`, "the policy of chain c (table inet t) drops the packets"},
	{"named sets", `input 'ip saddr @admins accept; ip saddr @nodes udp dport @ports accept; ip saddr != @nodes accept; counter name refused drop' \
'counter refused { }
set admins { type ipv4_addr; elements = { 10.0.0.9 }; }
set nodes { type ipv4_addr; flags interval; elements = { 10.0.0.0/24, 192.168.0.0/16 }; }
set ports { type inet_service; flags interval; elements = { 53, 8400-8471, 8473-8480 }; }
'`, "rule 4 of chain c (table inet t) drops the packets"},
	{"concatenations", `input 'policy drop; meta l4proto . th dport { tcp . 8472, udp . 53 } accept
ip saddr . udp dport { 10.0.0.0/24 . 8473-8480, 10.1.0.0/24 . 8472 } accept; iifname . ip protocol . th dport vmap { eth0 . udp . 8471: accept }'`,
		"the policy of chain c (table inet t) drops the packets"},
	{"maps that jump", `input 'meta protocol vmap { ip: jump v4, ip6: accept }' 'chain lan { udp dport vmap { 53: accept, 8473-8480: return, *: drop }; }
chain v4 { iifname vmap { lo: accept, eth0: goto lan }; }
'`, "rule 1 of chain lan (table inet t) drops the packets"},
	{"zones of firewalld", `nft -f - <<END
table inet firewalld {
	chain filter_IN_public_allow { tcp dport 22 ct state { new, untracked } accept; udp dport 8473 ct state { new, untracked } accept; ip6 daddr fe80::/64 udp dport 546 accept; }
	chain filter_IN_public { jump filter_IN_public_allow; meta l4proto { icmp, ipv6-icmp } accept; }
	chain filter_IN_trusted { accept; }
	chain filter_INPUT_ZONES { ip saddr 10.42.0.0/16 goto filter_IN_trusted; iifname "eth0" goto filter_IN_public; goto filter_IN_trusted; }
	chain filter_INPUT {
		type filter hook input priority filter + 10
		ct state { established, related } accept; ct status dnat accept; ct state invalid drop; iifname "lo" accept
		jump filter_INPUT_ZONES
		reject with icmpx type admin-prohibited
	}
}
END`, "firewalld drops the packets by rule 6 of chain filter_INPUT (table inet firewalld)"},
}

// A rule is named for exactly those packets that the kernel drops.
func TestFirewallsAgainstTheKernel(t *testing.T) {
	need.Cluster(t, "ip", "nft", "iptables-nft-restore")
	for _, c := range ruleSets {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			n := newTwoNodes(t)
			n.node.shell(t, shorthands+c.rules)
			var open int
			for _, port := range []uint16{53, 8471, tunnelPort, 8473, 8480, 8481, 30001} {
				obstacle := n.compare(t, node4, peer4, port)
				if obstacle == nil {
					open++
				}
				if port == tunnelPort && (obstacle == nil || obstacle.Text != c.want || obstacle.Names != nil) {
					t.Errorf("got %+v, want %q", obstacle, c.want)
				}
			}
			if open == 0 {
				t.Error("no port is open")
			}
		})
	}
}

// installUFW lays the files of Debian's package over those of this machine, in a mount namespace.
const installUFW = `
mount --make-rprivate /
mount -t tmpfs ufw "$dir" && cd "$dir" && tar -xf "$package"
mv lib/ufw usr/lib/
cp usr/share/ufw/iptables/*.rules usr/share/ufw/ufw.conf etc/ufw/
for d in usr etc; do mkdir work-$d; mount -t overlay -o "lowerdir=/$d,upperdir=$d,workdir=work-$d" ufw /$d; done
mount -t tmpfs ufw /run
sed -i 's/^IPT_SYSCTL=.*//' /etc/default/ufw
`

func TestUFW(t *testing.T) {
	need.Cluster(t, "ip", "iptables", "/usr/bin/python3")
	root, err := need.Root()
	if err != nil {
		t.Fatal(err)
	}
	install := func(t *testing.T) string {
		return fmt.Sprintf("dir=%q package=%q %s", t.TempDir(), filepath.Join(root, "bin/ufw.tar"), installUFW)
	}
	for _, c := range []struct {
		name, commands string
		local, remote  netip.Addr
		want           string
	}{
		{"as installed", "ufw allow 22/tcp; ufw allow 8473:8480/udp", node4, peer4, "ufw drops the packets by the policy of chain INPUT (table ip filter)"},
		{"IPv6, and reject", "ufw default reject; ufw allow 8473", node6, peer6, "ufw drops the packets by rule 1 of chain ufw6-reject-input (table ip6 filter)"},
		{"a rule", "ufw default allow; ufw deny 8472/udp", node4, peer4, "ufw drops the packets by rule 1 of chain ufw-user-input (table ip filter)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			n := newTwoNodes(t)
			n.node.shell(t, install(t)+c.commands+"; ufw --force enable")
			if open := n.compare(t, c.local, c.remote, 8473); open != nil {
				t.Errorf("an allowed port: %+v", open)
			}
			obstacle := n.compare(t, c.local, c.remote, tunnelPort)
			if obstacle == nil || obstacle.Text != c.want {
				t.Fatalf("got %+v, want %q", obstacle, c.want)
			}
			n.node.shell(t, commandFor(t, fault.UFWBlocksPort, obstacle.Names))
			if obstacle := n.compare(t, c.local, c.remote, tunnelPort); obstacle != nil {
				t.Errorf("after the step: %+v", obstacle)
			}
		})
	}
	t.Run("outgoing", func(t *testing.T) {
		t.Parallel()
		n := newTwoNodes(t).node
		n.shell(t, install(t)+"ufw default allow incoming; ufw default deny outgoing; ufw --force enable")
		send := func() (obstacle *Obstacle, err error) {
			n.do(func() {
				obstacle = new(Inspector).FromNode(Flow{Remote: peer4, Protocol: UDP, Port: tunnelPort})
				var client *net.UDPConn
				if client, err = net.DialUDP("udp", nil, &net.UDPAddr{IP: peer4.AsSlice(), Port: tunnelPort}); err == nil {
					defer client.Close()
					_, err = client.Write([]byte{0})
				}
			})
			return obstacle, err
		}
		obstacle, err := send()
		if obstacle == nil || !errors.Is(err, unix.EPERM) {
			t.Fatalf("got %+v, and %v", obstacle, err)
		}
		n.shell(t, commandFor(t, fault.UFWBlocksPort, obstacle.Names))
		if obstacle, err := send(); obstacle != nil || err != nil {
			t.Errorf("after the step: %+v, and %v", obstacle, err)
		}
	})
	t.Run("pods", func(t *testing.T) {
		t.Parallel()
		n := newNamespace(t)
		n.shell(t, node+install(t)+"ufw --force enable")
		inspect := func() (obstacle *Obstacle) {
			flow := Flow{Local: netip.MustParseAddr("10.244.1.2"), Remote: netip.MustParseAddr("10.244.2.2"), Protocol: TCP}
			n.do(func() { obstacle = new(Inspector).BetweenPods(flow) })
			return obstacle
		}
		obstacle := inspect()
		if obstacle == nil || obstacle.Text != "ufw drops the packets by the policy of chain FORWARD (table ip filter)" || obstacle.Names[fault.UFWBlank] != fault.Routed {
			t.Fatalf("got %+v", obstacle)
		}
		n.shell(t, commandFor(t, fault.UFWBlocksRouting, obstacle.Names))
		if obstacle := inspect(); obstacle != nil {
			t.Errorf("after the step: %+v", obstacle)
		}
		n.shell(t, "ufw disable; iptables -P FORWARD DROP")
		if obstacle := inspect(); obstacle == nil || strings.Contains(obstacle.Text, "ufw") || obstacle.Names != nil {
			t.Errorf("with the chains that ufw leaves behind: %+v", obstacle)
		}
	})
}

// commandFor returns the command of the step for a situation.
func commandFor(t *testing.T, situation fault.Situation, names fault.Names) string {
	for _, step := range fault.OverlayKind.InForm(fault.Firewall).Steps {
		if step.If == situation {
			words := strings.Fields(step.Command)
			for i, word := range words {
				if name, isBlank := names[fault.Blank(word)]; isBlank {
					words[i] = name
				}
			}
			return strings.Join(words, " ")
		}
	}
	t.Fatal("there is no such step")
	return ""
}

// namespace is a thread with a network and mounts of its own.
type namespace chan func()

func newNamespace(t *testing.T) namespace {
	n := make(namespace)
	thread.Own(func() {
		for f := range n {
			f()
		}
	})
	t.Cleanup(func() { close(n) })
	var err error
	n.do(func() { err = unix.Unshare(unix.CLONE_NEWNET | unix.CLONE_NEWNS) })
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func (n namespace) do(f func()) {
	done := make(chan struct{})
	n <- func() {
		defer close(done)
		f()
	}
	<-done
}

func (n namespace) shell(t *testing.T, script string) {
	t.Helper()
	var out []byte
	var err error
	n.do(func() { out, err = exec.Command("sh", "-ec", script).CombinedOutput() })
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

type twoNodes struct{ node, peer namespace }

func newTwoNodes(t *testing.T) twoNodes {
	n := twoNodes{newNamespace(t), newNamespace(t)}
	var peerThread int
	n.peer.do(func() { peerThread = unix.Gettid() })
	n.node.shell(t, fmt.Sprintf(connectNodes, peerThread))
	n.peer.shell(t, setUpPeer)
	return n
}

// compare returns the obstacle for a port of the node, and fails the test unless the kernel agrees.
func (n twoNodes) compare(t *testing.T, local, remote netip.Addr, port uint16) (obstacle *Obstacle) {
	t.Helper()
	address := net.UDPAddrFromAddrPort(netip.AddrPortFrom(local, port))
	var server, client *net.UDPConn
	var listenErr, dialErr error
	n.node.do(func() {
		obstacle = new(Inspector).FromNode(Flow{Remote: remote, Protocol: UDP, Port: port})
		server, listenErr = net.ListenUDP("udp", address)
	})
	n.peer.do(func() { client, dialErr = net.DialUDP("udp", nil, address) })
	if err := errors.Join(listenErr, dialErr); err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	defer client.Close()
	wait := 20 * time.Second
	if obstacle != nil {
		wait = 50 * time.Millisecond // the kernel delivers a packet to a veth while it is sent
	}
	_, err := client.Write([]byte{0})
	if err := errors.Join(err, server.SetReadDeadline(time.Now().Add(wait))); err != nil {
		t.Fatal(err)
	}
	_, err = server.Read(make([]byte, 1))
	if isDropped := errors.Is(err, os.ErrDeadlineExceeded); isDropped != (obstacle != nil) {
		t.Errorf("port %d: the kernel drops the packet: %v, but the obstacle is %+v", port, isDropped, obstacle)
	}
	return obstacle
}
