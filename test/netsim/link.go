package netsim

import (
	"encoding/binary"
	"time"
)

// Link says what happens to the frames from one port of a Switch to another. The zero
// Link passes all of them at once.
type Link struct {
	Delay time.Duration
	Slows func(frame []byte) bool // selects the frames that are delayed; nil: all
	Loss  float64                 // ratio of frames that are lost at random, up to 1
	MTU   int                     // larger packets are lost, and nobody reports it; 0: no limit
	Cut   bool                    // all frames are lost
	Drop  func(frame []byte) bool // selects further frames that are lost; nil: none
}

// loses reports whether a frame is lost. random is between 0 and 1.
func (l *Link) loses(frame []byte, random float64) bool {
	switch {
	case l.Cut:
		return true
	case l.MTU > 0 && len(frame)-ethernetHeaderSize > l.MTU:
		return true
	case l.Drop != nil && l.Drop(frame):
		return true
	}
	return random < l.Loss
}

// delays returns how long a frame is delayed.
func (l *Link) delays(frame []byte) time.Duration {
	if l.Slows != nil && !l.Slows(frame) {
		return 0
	}
	return l.Delay
}

// UDPTo returns a Link.Drop or Link.Slows that selects UDP datagrams over IPv4 to a port.
func UDPTo(port uint16) func(frame []byte) bool {
	return func(frame []byte) bool { return isIPv4To(frame, protocolUDP, port) }
}

// TCPTo returns a Link.Drop that selects TCP segments over IPv4 to a port.
func TCPTo(port uint16) func(frame []byte) bool {
	return func(frame []byte) bool { return isIPv4To(frame, protocolTCP, port) }
}

const (
	ethernetHeaderSize = 14 // two addresses and the EtherType
	etherTypeIPv4      = 0x0800
	ipv4HeaderSize     = 20 // without options

	protocolTCP = 6
	protocolUDP = 17
)

// isIPv4To reports whether a frame has this protocol and destination port. Only the
// first fragment of a packet has a port.
func isIPv4To(frame []byte, protocol byte, port uint16) bool {
	if len(frame) < ethernetHeaderSize+ipv4HeaderSize || binary.BigEndian.Uint16(frame[12:]) != etherTypeIPv4 {
		return false
	}
	packet := frame[ethernetHeaderSize:]
	headerSize := int(packet[0]&0x0f) * 4
	fragmentOffset := binary.BigEndian.Uint16(packet[6:]) & 0x1fff
	if packet[9] != protocol || fragmentOffset != 0 || len(packet) < headerSize+4 {
		return false
	}
	return binary.BigEndian.Uint16(packet[headerSize+2:]) == port
}
