package traffic

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

const (
	// These stand for hardware addresses in the fact VirtualAnswers.
	noAnswer    = "none"
	proxyAnswer = "proxy" // of a machine that also answers for the address of another node

	// maxControls is for how many other nodes a prober asks, to learn whether its link works and whether there is a proxy.
	maxControls = 3
	// idleTime is how rarely a node reads its interfaces while no address is on its networks.
	idleTime = time.Minute

	addressesSubject = "addresses"
)

// prober is the part of the check that runs on all nodes. It sends packets only if the node is chosen.
type prober struct {
	env  *check.Env
	dial dialer

	idleFor   []netip.Addr // the targets of which none was on a network of this node
	idleUntil time.Time
	mayProbe  bool
	heard     answers // in the last run
	requests  int
}

// run returns the networks of this node that have virtual addresses. The error is noAddresses if it has nothing to report.
func (p *prober) run(ctx context.Context, r *check.Report, nodes *cluster) ([]network, error) {
	targets := nodes.targets()
	isProbed := len(nodes.having(health.VirtualAnswers)) > 0
	isIdle := !isProbed && r.Now().Before(p.idleUntil) && slices.Equal(targets, p.idleFor)
	if len(targets) == 0 || isIdle {
		return nil, noAddresses
	}
	own, err := readLinks(p.env.Files.Proc, targets)
	if err != nil {
		return nil, err
	}
	if len(own.networks) == 0 && !isProbed {
		p.idleFor = targets
		p.idleUntil = r.Now().Add(idleTime)
		return nil, noAddresses
	}
	for mac, addresses := range own.addresses {
		reportList(r, health.VirtualLinks, mac, addresses...)
	}
	chosen := p.chosenNetworks(r, nodes, own.networks)
	if len(chosen) == 0 {
		p.heard = nil
		return own.networks, nil
	}
	var parallel check.Parallel
	parallel.Go(func() { p.tryPorts(ctx, r, nodes) })
	p.probe(ctx, r, nodes, chosen)
	parallel.Wait()
	return own.networks, nil
}

// chosenNetworks makes this node a candidate, and returns the networks on which it probes.
func (p *prober) chosenNetworks(r *check.Report, nodes *cluster, networks []network) (chosen []network) {
	for _, n := range networks {
		probers := nodes.probers(n.prefix)
		if err := p.checkRight(); err != nil {
			if len(probers) < 2 {
				r.About(addressesSubject, "the virtual addresses").Unknown("cannot be checked: the agent may not open a raw socket (%v). Give it CAP_NET_RAW and AF_PACKET", err)
			}
			continue
		}
		r.Fact(health.CanAsk, probeJob(n.prefix), "true")
		if slices.Contains(probers, p.env.Node) {
			chosen = append(chosen, n)
		}
	}
	return chosen
}

func (p *prober) checkRight() error {
	if p.mayProbe {
		return nil
	}
	socket, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	p.mayProbe = true
	return unix.Close(socket)
}

// probe reports what answers on the networks. Of a network on which it hears no other node it reports nothing.
func (p *prober) probe(ctx context.Context, r *check.Report, nodes *cluster, networks []network) {
	byHardware := map[string][]string{}
	all := answers{}
	for i := range networks {
		n := &networks[i]
		controls := controlsOn(n, nodes)
		heard, err := p.ask(ctx, n, controls)
		if errors.Is(err, os.ErrPermission) {
			p.mayProbe = false
		}
		proxies, hearsOthers := readControls(heard, controls)
		if err != nil || !hearsOthers {
			continue
		}
		maps.Copy(all, heard)
		for _, address := range n.targets {
			if len(heard[address]) == 0 {
				byHardware[noAnswer] = append(byHardware[noAnswer], address.String())
			}
			for _, mac := range heard[address] {
				if slices.Contains(proxies, mac) {
					mac = proxyAnswer
				}
				byHardware[mac] = append(byHardware[mac], address.String())
			}
		}
	}
	p.heard = all
	for mac, addresses := range byHardware {
		reportList(r, health.VirtualAnswers, mac, addresses...)
	}
	requestCount.Set(r, float64(p.requests))
}

// ask asks a second time for the addresses that have fewer answers than in the last run: a packet may be lost.
func (p *prober) ask(ctx context.Context, n *network, controls map[netip.Addr][]string) (answers, error) {
	if len(controls) == 0 {
		return nil, nil
	}
	socket, err := listen(n)
	if err != nil {
		return nil, err
	}
	defer socket.Close()
	heard := answers{}
	addresses := slices.AppendSeq(slices.Clone(n.targets), maps.Keys(controls))
	p.requests += len(addresses)
	if err := heard.ask(ctx, socket, addresses); err != nil {
		return nil, err
	}
	addresses = slices.DeleteFunc(addresses, func(a netip.Addr) bool { return len(heard[a]) >= len(p.heard[a]) })
	p.requests += len(addresses)
	return heard, heard.ask(ctx, socket, addresses)
}

// controlsOn returns the own addresses of a few other nodes on a network, each with the hardware addresses of its node.
func controlsOn(n *network, nodes *cluster) map[netip.Addr][]string {
	controls := map[netip.Addr][]string{}
	for _, other := range nodes.up {
		if other.Name == nodes.Self || len(controls) == maxControls {
			continue
		}
		lists := other.Snapshot.ListsOf(health.VirtualLinks)
		for _, address := range parseAddresses(slices.Concat(slices.Collect(maps.Values(lists))...)) {
			if n.prefix.Contains(address) && !slices.Contains(n.targets, address) {
				controls[address] = slices.Collect(maps.Keys(lists))
				break
			}
		}
	}
	return controls
}

// readControls returns the hardware addresses that have answered for another machine, and whether any has answered.
func readControls(heard answers, controls map[netip.Addr][]string) (proxies []string, hearsOthers bool) {
	for address, own := range controls {
		for _, mac := range heard[address] {
			hearsOthers = true
			if !slices.Contains(own, mac) {
				proxies = append(proxies, mac)
			}
		}
	}
	return proxies, hearsOthers
}
