package netpath

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// Watch notices UDP packets between a pod of this node and a port of other pods, as tcpdump would: those that leave
// after network policies have applied, and those that arrive before. It reads nothing of their content, but the kernel
// tests each packet of the node while it is open.
type Watch struct{ leaving, arriving int }

// WatchPod needs CAP_NET_RAW.
func WatchPod(pod netip.Addr, port uint16) (*Watch, error) {
	header := ipv4Header
	if pod.Is6() {
		header = ipv6Header
	}
	toPort := []comparison{
		{bpf.LoadExtension{Num: bpf.ExtProto}, header.etherType},
		{bpf.LoadAbsolute{Off: header.protocol, Size: 1}, unix.IPPROTO_UDP},
		{bpf.LoadAbsolute{Off: header.length + 2, Size: 2}, uint32(port)},
	}
	isSent := comparison{bpf.LoadExtension{Num: bpf.ExtType}, unix.PACKET_OUTGOING}
	leaving, err := capture(slices.Concat(toPort, hasAddress(header.source, pod), []comparison{isSent}))
	if err != nil {
		return nil, err
	}
	arriving, err := capture(slices.Concat(toPort, hasAddress(header.destination, pod)))
	if err != nil {
		_ = unix.Close(leaving)
		return nil, err
	}
	return &Watch{leaving: leaving, arriving: arriving}, nil
}

// Seen reports what has happened since the last call.
func (w *Watch) Seen() (left, arrived bool) { return drain(w.leaving), drain(w.arriving) }

// Close ends the watch.
func (w *Watch) Close() {
	_ = unix.Close(w.leaving) // nothing was sent
	_ = unix.Close(w.arriving)
}

// ipHeader has the offsets of the fields in a header without options.
type ipHeader struct{ etherType, protocol, source, destination, length uint32 }

var (
	ipv4Header = ipHeader{etherType: unix.ETH_P_IP, protocol: 9, source: 12, destination: 16, length: 20}
	ipv6Header = ipHeader{etherType: unix.ETH_P_IPV6, protocol: 6, source: 8, destination: 24, length: 40}
)

// comparison is a value that a packet must have.
type comparison struct {
	load bpf.Instruction
	want uint32
}

func hasAddress(offset uint32, addr netip.Addr) (words []comparison) {
	for word := range slices.Chunk(addr.AsSlice(), 4) {
		words = append(words, comparison{bpf.LoadAbsolute{Off: offset, Size: 4}, binary.BigEndian.Uint32(word)})
		offset += 4
	}
	return words
}

// capture returns a socket that gets the first byte of each matching packet on any interface.
func capture(comparisons []comparison) (socket int, err error) {
	filter, err := compile(comparisons)
	if err != nil {
		return 0, err
	}
	socket, err = unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0) // it gets nothing before Bind
	if err != nil {
		return 0, fmt.Errorf("opening a packet socket: %w", err)
	}
	err = unix.SetsockoptSockFprog(socket, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]})
	if err == nil {
		allProtocols := binary.NativeEndian.Uint16([]byte{0, unix.ETH_P_ALL}) // in network byte order
		err = unix.Bind(socket, &unix.SockaddrLinklayer{Protocol: allProtocols})
	}
	if err != nil {
		_ = unix.Close(socket)
		return 0, fmt.Errorf("setting up a packet socket: %w", err)
	}
	return socket, nil
}

func compile(comparisons []comparison) (filter []unix.SockFilter, _ error) {
	var program []bpf.Instruction
	for _, c := range comparisons {
		program = append(program, c.load, bpf.JumpIf{Cond: bpf.JumpEqual, Val: c.want, SkipTrue: 1}, bpf.RetConstant{Val: 0})
	}
	instructions, err := bpf.Assemble(append(program, bpf.RetConstant{Val: 1}))
	for _, i := range instructions {
		filter = append(filter, unix.SockFilter{Code: i.Op, Jt: i.Jt, Jf: i.Jf, K: i.K})
	}
	return filter, err
}

// drain empties a socket, and reports whether it had a packet.
func drain(socket int) (hadPacket bool) {
	const maxPackets = 10_000 // more than its buffer holds
	for range maxPackets {
		if _, err := unix.Read(socket, make([]byte, 1)); err != nil {
			break
		}
		hadPacket = true
	}
	return hadPacket
}
