package mtu

import (
	"context"
	"net/netip"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/network/echo"
)

// path is the path to one address of a peer. All sizes are in bytes and include the IP header.
type path struct {
	peer          string
	network       string         // host or overlay, with a 6 for IPv6
	address       netip.AddrPort // of the peer's echo responder
	prober        prober
	answerTimeout time.Duration // for each packet

	// The fields below are set by measure.

	tcpSize int  // size of the largest packet that TCP sends
	passed  int  // largest size that passes in both directions; 0: not known, as packets of all sizes are lost
	arrived bool // whether packets of tcpSize reach the peer; if they are lost then, it is on the way back

	podsPass bool // the smaller packets of the probe pods pass; set by decisivePaths
}

// losesLargePackets is false if packets of all sizes are lost.
func (p *path) losesLargePackets() bool { return p.passed > 0 && p.passed < p.tcpSize }

// prober is implemented by echo.Prober.
type prober interface {
	TCPSize(ctx context.Context, addr netip.AddrPort) (int, error)
	Pass(ctx context.Context, addr netip.AddrPort, size int, both bool) bool
}

// attempts is how often a packet is sent before its size counts as too large.
const attempts = 3

// confirmations is how often the largest packet has to be lost again before that is reported.
const confirmations = 8

// usualSizes are those of jumbo frames and Ethernet, and what is left within IPIP, VXLAN and WireGuard.
var usualSizes = []int{9000, 1500, 1480, 1450, 1420, 1400, 1280}

// measure finds the largest packet that passes. Mostly that is the largest one that TCP sends.
// Larger ones do not matter: nodes differ in their MTU, and routers reduce the segment size of TCP.
func (p *path) measure(ctx context.Context) {
	passes, err := p.tryTCPSize(ctx)
	if err != nil {
		return
	}
	if passes {
		p.passed = p.tcpSize
		return
	}

	smallest := echo.Smallest(p.address.Addr())
	if p.losesPackets(ctx, smallest) {
		return
	}
	passed := smallest
	for _, size := range usualSizes {
		if size < p.tcpSize && p.passes(ctx, size, largeResponse) {
			passed = size
			break
		}
	}
	p.arrived = p.passes(ctx, p.tcpSize, smallResponse)
	p.passed = p.confirm(ctx, passed)
}

// confirm sends packets of TCP's size and of a smaller one in turn, because a path that loses packets of
// all sizes may have lost the large ones by chance. It returns the larger size that passes, or 0 if
// neither does reliably, as when the peer has gone away meanwhile.
func (p *path) confirm(ctx context.Context, smaller int) int {
	lost := 0
	for range confirmations {
		if p.send(ctx, p.tcpSize, largeResponse) {
			return p.tcpSize
		}
		if !p.send(ctx, smaller, largeResponse) {
			lost++
		}
		if lost > 1 {
			return 0
		}
	}
	return smaller
}

// tryTCPSize finds the size of the largest packet that TCP sends, and reports whether it passes. A
// packet that is too large may cause a router to report a smaller size, which is then tried as well.
func (p *path) tryTCPSize(ctx context.Context) (passes bool, err error) {
	for {
		size, err := p.prober.TCPSize(ctx, p.address)
		if err != nil {
			return false, err
		}
		if size == p.tcpSize {
			return false, nil
		}
		p.tcpSize = size
		if p.passes(ctx, size, largeResponse) {
			return true, nil
		}
	}
}

// losesPackets reports whether any of several packets is lost. If even small ones are, the size is
// not the reason.
func (p *path) losesPackets(ctx context.Context, size int) bool {
	for range attempts {
		if !p.send(ctx, size, largeResponse) {
			return true
		}
	}
	return false
}

// response is what a request asks for.
type response bool

const (
	largeResponse response = true // as large as the request
	smallResponse response = false
)

// passes reports whether a request of this size gets its response.
func (p *path) passes(ctx context.Context, size int, response response) bool {
	for range attempts {
		if p.send(ctx, size, response) {
			return true
		}
	}
	return false
}

// send does the same with a single packet.
func (p *path) send(ctx context.Context, size int, response response) bool {
	ctx, cancel := context.WithTimeout(ctx, p.answerTimeout)
	defer cancel()
	return p.prober.Pass(ctx, p.address, size, bool(response))
}
