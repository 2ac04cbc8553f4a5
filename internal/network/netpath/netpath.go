// Package netpath finds what stops a packet on this node: a missing route, a setting, or a chain of the firewall.
// It asks the kernel through netlink, and sends no packet. What it cannot read or evaluate is never an obstacle.
package netpath

import (
	"fmt"
	"net/netip"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// Obstacle is what stops a packet.
type Obstacle struct {
	Form fault.Form
	Text string // a clause: "the policy of chain FORWARD (table ip filter) drops the packets"
	// Names has what the steps need to let the packets pass. It may be nil.
	Names fault.Names
}

func newObstacle(form fault.Form, format string, args ...any) *Obstacle {
	return &Obstacle{Form: form, Text: fmt.Sprintf(format, args...)}
}

// Protocol is the number of an IP protocol.
type Protocol uint8

// The protocols.
const (
	TCP Protocol = unix.IPPROTO_TCP
	UDP Protocol = unix.IPPROTO_UDP
)

func (p Protocol) String() string {
	if p == TCP {
		return "TCP"
	}
	return "UDP"
}

// Flow is traffic between this node, or a pod on it, and another address.
type Flow struct {
	Local    netip.Addr // zero: the address that the kernel chooses
	Remote   netip.Addr
	Protocol Protocol
	Port     uint16 // of the side that accepts the connection; 0: any
}

// packet is the first one of a connection. A field with its zero value is not known, but one of the addresses is.
type packet struct {
	from, to netip.Addr
	in, out  string // interfaces
	protocol Protocol
	port     uint16 // at the destination
}

func (f Flow) outgoing(in, out string) packet {
	return packet{from: f.Local, to: f.Remote, in: in, out: out, protocol: f.Protocol, port: f.Port}
}

// reversed returns the first packet of the same kind of connection from the other side.
func (p packet) reversed() packet {
	p.from, p.to = p.to, p.from
	p.in, p.out = p.out, p.in
	return p
}

func (p packet) isIPv6() bool { return p.from.Is6() || p.to.Is6() }

// Inspector looks for obstacles. Its methods return nil if they find none. It is not safe for concurrent use.
type Inspector struct {
	Files nodefiles.Files // to find the pods of this node

	firewall firewall
}
