package echo

import (
	"cmp"
	"errors"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// controlSize is enough for all control messages that the kernel attaches to a packet.
const controlSize = 256

// setSocketOptions prepares a UDP socket. The kernel then reports for each packet when it
// arrived and to which address it was sent. Outgoing packets are never fragmented, whatever
// path MTU the kernel has learned.
func setSocketOptions(network, _ string, c syscall.RawConn) error {
	var optionErr error
	err := c.Control(func(fd uintptr) {
		set := func(level, option, value int) {
			optionErr = cmp.Or(optionErr, unix.SetsockoptInt(int(fd), level, option, value))
		}
		set(unix.IPPROTO_IP, unix.IP_MTU_DISCOVER, unix.IP_PMTUDISC_PROBE) // also for udp6, which can carry IPv4
		if strings.HasSuffix(network, "6") {
			set(unix.IPPROTO_IPV6, unix.IPV6_MTU_DISCOVER, unix.IPV6_PMTUDISC_PROBE)
			set(unix.IPPROTO_IPV6, unix.IPV6_RECVPKTINFO, 1)
		} else {
			set(unix.IPPROTO_IP, unix.IP_PKTINFO, 1)
		}
		// Optional: without it, packets count as received when they are read.
		_ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_TIMESTAMPNS, 1)
	})
	return cmp.Or(err, optionErr)
}

// parseControl reads the control messages of a packet that was read at now. waited is how long
// the packet was in the socket's buffer, zero if unknown. destination is the address that it was
// sent to, invalid if unknown.
func parseControl(control []byte, now time.Time) (waited time.Duration, destination netip.Addr) {
	for len(control) > 0 {
		h, data, rest, err := unix.ParseOneSocketControlMessage(control)
		if err != nil {
			return waited, destination
		}
		switch {
		case h.Level == unix.SOL_SOCKET && h.Type == unix.SO_TIMESTAMPNS && len(data) >= int(unsafe.Sizeof(unix.Timespec{})):
			arrived := (*unix.Timespec)(unsafe.Pointer(&data[0])).Nano()
			waited = max(0, time.Duration(now.UnixNano()-arrived))
		case h.Level == unix.IPPROTO_IP && h.Type == unix.IP_PKTINFO && len(data) >= unix.SizeofInet4Pktinfo:
			destination = netip.AddrFrom4([4]byte(data[4:8])) // ipi_spec_dst
		case h.Level == unix.IPPROTO_IPV6 && h.Type == unix.IPV6_PKTINFO && len(data) >= unix.SizeofInet6Pktinfo:
			destination = netip.AddrFrom16([16]byte(data[:16])) // ipi6_addr; IPv4 addresses are mapped to IPv6
		}
		control = rest
	}
	return waited, destination
}

// sourceControl returns the control message that makes the kernel send a packet from an address.
func sourceControl(source netip.Addr) []byte {
	switch {
	case source.Is4():
		return unix.PktInfo4(&unix.Inet4Pktinfo{Spec_dst: source.As4()})
	case source.Is6():
		return unix.PktInfo6(&unix.Inet6Pktinfo{Addr: source.As16()})
	}
	return nil
}

// segmentSize returns how many bytes a TCP connection sends in one packet, including the options
// of the TCP header.
func segmentSize(c *net.TCPConn) (int, error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return 0, err
	}
	var info *unix.TCPInfo
	var infoErr error
	controlErr := raw.Control(func(fd uintptr) {
		info, infoErr = unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	})
	if err := errors.Join(controlErr, infoErr); err != nil {
		return 0, err
	}
	const timestampsOption, timestampsSize = 1, 12 // TCPI_OPT_TIMESTAMPS in linux/tcp.h
	size := int(info.Snd_mss)
	if info.Options&timestampsOption != 0 {
		size += timestampsSize
	}
	return size, nil
}
