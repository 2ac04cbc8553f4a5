package traffic

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/mdlayher/arp"
	"github.com/mdlayher/ndp"
	"golang.org/x/net/ipv6"
)

const (
	// The requests of a round are spread out, because switches limit broadcasts.
	requestGap  = 20 * time.Millisecond
	maxSendTime = 2 * time.Second
	// answerTime is how long a round waits after its last request. MetalLB answers from user space.
	answerTime = 400 * time.Millisecond
	// maxAnswers limits the hardware addresses that are kept for one address.
	maxAnswers = 4
)

// neighbours asks the machines on a network which of them has an address. The kernel's own table would show only one.
type neighbours interface {
	request(netip.Addr) error
	// read returns the next packet that arrives in time. The hardware address is nil if that is no answer.
	read(deadline time.Time) (netip.Addr, net.HardwareAddr, error)
	Close() error
}

// listen needs the capability CAP_NET_RAW.
func listen(n *network) (neighbours, error) {
	if n.own.Is4() {
		client, err := arp.Dial(&n.device)
		return arpNeighbours{client, n}, err
	}
	conn, _, err := ndp.Listen(&n.device, ndp.LinkLocal)
	if err != nil {
		return nil, err
	}
	var filter ipv6.ICMPFilter
	filter.SetAll(true)
	filter.Accept(ipv6.ICMPTypeNeighborAdvertisement)
	_ = conn.SetICMPFilter(&filter) // it only saves work
	return ndpNeighbours{conn, n}, nil
}

type arpNeighbours struct {
	*arp.Client
	network *network
}

func (a arpNeighbours) request(target netip.Addr) error {
	broadcast := net.HardwareAddr{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}
	// Client.Request would send from the first address of the device, which may be virtual or on another network.
	packet, err := arp.NewPacket(arp.OperationRequest, a.HardwareAddr(), a.network.own, make(net.HardwareAddr, 6), target)
	if err != nil {
		return err
	}
	return a.WriteTo(packet, broadcast)
}

func (a arpNeighbours) read(deadline time.Time) (netip.Addr, net.HardwareAddr, error) {
	if err := a.SetReadDeadline(deadline); err != nil {
		return netip.Addr{}, nil, err
	}
	packet, _, err := a.Read()
	if err != nil || packet.Operation != arp.OperationReply || packet.TargetIP != a.network.own {
		return netip.Addr{}, nil, err
	}
	return packet.SenderIP, packet.SenderHardwareAddr, nil
}

type ndpNeighbours struct {
	*ndp.Conn
	network *network
}

func (n ndpNeighbours) request(target netip.Addr) error {
	group, err := ndp.SolicitedNodeMulticast(target)
	if err != nil {
		return err
	}
	source := &ndp.LinkLayerAddress{Direction: ndp.Source, Addr: n.network.device.HardwareAddr}
	return n.WriteTo(&ndp.NeighborSolicitation{TargetAddress: target, Options: []ndp.Option{source}}, nil, group)
}

func (n ndpNeighbours) read(deadline time.Time) (netip.Addr, net.HardwareAddr, error) {
	if err := n.SetReadDeadline(deadline); err != nil {
		return netip.Addr{}, nil, err
	}
	message, _, _, err := n.ReadFrom()
	if answer, ok := message.(*ndp.NeighborAdvertisement); ok {
		for _, option := range answer.Options {
			if link, ok := option.(*ndp.LinkLayerAddress); ok && link.Direction == ndp.Target {
				return answer.TargetAddress, link.Addr, nil
			}
		}
	}
	return netip.Addr{}, nil, err
}

// answers has the hardware addresses that have answered, by the addresses that were asked for.
type answers map[netip.Addr][]string

// ask sends one request for each address, and adds what answers.
func (heard answers) ask(ctx context.Context, n neighbours, addresses []netip.Addr) error {
	for i, address := range addresses {
		if err := errors.Join(ctx.Err(), n.request(address)); err != nil {
			return err
		}
		heard[address] = slices.Clip(heard[address]) // it has been asked for
		wait := min(requestGap, maxSendTime/time.Duration(len(addresses)))
		if i == len(addresses)-1 {
			wait = answerTime
		}
		heard.collect(n, time.Now().Add(wait))
	}
	return nil
}

func (heard answers) collect(n neighbours, deadline time.Time) {
	for time.Now().Before(deadline) {
		address, hardware, err := n.read(deadline) // other errors are those of malformed packets
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return
		}
		known, isAsked := heard[address]
		isNew := len(hardware) == 6 && !slices.Contains(known, hardware.String())
		if isAsked && isNew && len(known) < maxAnswers {
			heard[address] = append(known, hardware.String())
		}
	}
}
