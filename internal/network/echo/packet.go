// Package echo measures the network path between two nodes. Every node runs a Responder,
// which listens for UDP and TCP on one port. Checks send requests to it with a Prober.
package echo

import (
	"bytes"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"math"
	"net/netip"
)

// header is the beginning of each packet, in big endian. Padding and a signature follow.
// The node's name has a fixed size, so that no response is larger than its request.
// Otherwise a responder could be used for amplification attacks.
type header struct {
	Magic   [4]byte // includes the version of the format
	Kind    kind
	Seq     uint8 // number of the request in its session
	Session uint64
	Name    [maxName]byte // node that sent the packet, padded with zeros

	// The fields below are set in responses only. Arrived and Left are when the request
	// arrived and when the response left, in Unix nanoseconds of the responder's clock.
	Arrived, Left int64
	Count         uint32 // requests of the session that have arrived
}

type kind uint8

const (
	requestShort    kind = 1 + iota // wants a response of minPacket bytes
	requestSameSize                 // wants a response as large as the request
	requestCount                    // wants header.Count only, and is not counted itself
	response
)

const (
	maxName       = 253 // longest DNS name
	headerSize    = 4 + 1 + 1 + 8 + maxName + 8 + 8 + 4
	signatureSize = 16
	minPacket     = headerSize + signatureSize
	maxPacket     = math.MaxUint16
)

var magic = [4]byte{'g', 'v', 'e', 2}

// headersSize returns the size in bytes of the IP and UDP headers of each packet to addr.
func headersSize(addr netip.Addr) int {
	if addr.Unmap().Is4() {
		return 20 + 8
	}
	return 40 + 8
}

// Smallest returns the size in bytes of the smallest request to addr, including IP and UDP headers.
func Smallest(addr netip.Addr) int { return headersSize(addr) + minPacket }

// encode returns a packet of size bytes that node sends, signed with key.
func (h header) encode(size int, node string, key []byte) []byte {
	h.Magic = magic
	copy(h.Name[:], node)
	packet := make([]byte, size)
	_, _ = rand.Read(packet) // random padding, which no tunnel can compress
	h.write(packet)
	copy(packet[size-signatureSize:], sign(packet, key))
	return packet
}

// write puts h at the beginning of a packet. It does not use binary.Encode, which takes as long as all else that is done for a packet.
func (h *header) write(packet []byte) {
	written := append(packet[:0], h.Magic[:]...)
	written = append(written, byte(h.Kind), h.Seq)
	written = binary.BigEndian.AppendUint64(written, h.Session)
	written = append(written, h.Name[:]...)
	written = binary.BigEndian.AppendUint64(written, uint64(h.Arrived))
	written = binary.BigEndian.AppendUint64(written, uint64(h.Left))
	_ = binary.BigEndian.AppendUint32(written, h.Count)
}

// readHeader returns what write has written.
func readHeader(packet []byte) (h header) {
	next := func(size int) (field []byte) {
		field = packet[:size]
		packet = packet[size:]
		return field
	}
	copy(h.Magic[:], next(len(h.Magic)))
	h.Kind = kind(next(1)[0])
	h.Seq = next(1)[0]
	h.Session = binary.BigEndian.Uint64(next(8))
	copy(h.Name[:], next(maxName))
	h.Arrived = int64(binary.BigEndian.Uint64(next(8)))
	h.Left = int64(binary.BigEndian.Uint64(next(8)))
	h.Count = binary.BigEndian.Uint32(next(4))
	return h
}

func (h *header) node() string { return string(bytes.TrimRight(h.Name[:], "\x00")) }

// sign returns the signature of a packet, whose last signatureSize bytes are not covered.
func sign(packet, key []byte) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write(packet[:len(packet)-signatureSize])
	return mac.Sum(nil)[:signatureSize]
}

// Keys returns the keys that packets may be signed with. Requests are signed with the first
// one, and all are accepted. If Keys is nil or returns none, anybody can sign packets.
type Keys func() [][]byte

func (k Keys) all() [][]byte {
	if k != nil {
		if keys := k(); len(keys) > 0 {
			return keys
		}
	}
	return [][]byte{nil}
}

// decode returns the header of a packet and the key that it was signed with. ok is false if
// the packet has another format or no valid signature.
func (k Keys) decode(packet []byte) (h header, key []byte, ok bool) {
	if len(packet) < minPacket {
		return h, nil, false
	}
	h = readHeader(packet)
	signature := packet[len(packet)-signatureSize:]
	for _, key := range k.all() {
		if hmac.Equal(signature, sign(packet, key)) {
			return h, key, h.Magic == magic
		}
	}
	return h, nil, false
}
