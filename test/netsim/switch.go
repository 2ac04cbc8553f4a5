package netsim

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"sync"
	"time"
)

// maxFrameSize is that of the largest MTU that a TAP device accepts.
const maxFrameSize = 64 << 10

// Switch passes Ethernet frames between its ports, which have the numbers 1, 2, and so
// on. The device behind port i must have the hardware address MAC(i). The methods may be
// called from several goroutines.
type Switch struct {
	ports   []io.ReadWriteCloser
	readers sync.WaitGroup

	mu     sync.Mutex // guards links and random
	links  [][]Link   // by sending port, then by receiving port; the first port has index 0
	random *rand.Rand
}

// MAC returns the hardware address of the device behind port i.
func MAC(i int) net.HardwareAddr {
	mac := net.HardwareAddr{0x02, 0x67, 0x76, 0, 0, 0}
	binary.BigEndian.PutUint16(mac[4:], uint16(i))
	return mac
}

// NewSwitch starts to pass frames. Each Read of a port returns a frame that the device
// behind it has sent, and each Write is a frame for that device. Close stops the switch
// and closes the ports.
func NewSwitch(ports ...io.ReadWriteCloser) *Switch {
	s := &Switch{
		ports:  ports,
		links:  make([][]Link, len(ports)),
		random: rand.New(rand.NewPCG(1, 2)), // a fixed seed, so that tests lose the same frames each time
	}
	for i := range ports {
		s.links[i] = make([]Link, len(ports))
	}
	for i := range ports {
		s.readers.Go(func() { s.read(i) })
	}
	return s
}

// SetLink changes what happens to frames from one port to another. 0 stands for all
// ports. Delayed frames still arrive.
func (s *Switch) SetLink(from, to int, link Link) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range s.links {
		for j := range s.links[i] {
			fromMatches := from == 0 || from == i+1
			toMatches := to == 0 || to == j+1
			if fromMatches && toMatches {
				s.links[i][j] = link
			}
		}
	}
}

// Close closes all ports and waits until no frame is being read.
func (s *Switch) Close() error {
	var errs []error
	for i, port := range s.ports {
		// Host.Stop has already closed the port of its host.
		if err := port.Close(); err != nil && !errors.Is(err, os.ErrClosed) {
			errs = append(errs, fmt.Errorf("closing port %d: %w", i+1, err))
		}
	}
	s.readers.Wait()
	return errors.Join(errs...)
}

// read forwards what the device behind a port sends, until the port is closed.
func (s *Switch) read(from int) {
	buffer := make([]byte, maxFrameSize)
	for {
		n, err := s.ports[from].Read(buffer)
		if err != nil {
			return
		}
		if n >= ethernetHeaderSize {
			s.forward(from, buffer[:n])
		}
	}
}

// forward sends a frame to its receiver, and a multicast to all ports.
func (s *Switch) forward(from int, frame []byte) {
	destination := net.HardwareAddr(frame[:6])
	isMulticast := destination[0]&1 == 1
	if isMulticast {
		for to := range s.ports {
			if to != from {
				s.send(from, to, frame)
			}
		}
		return
	}
	to := int(binary.BigEndian.Uint16(destination[4:])) - 1
	if to >= 0 && to < len(s.ports) && to != from {
		s.send(from, to, frame)
	}
}

// send writes a frame to a port, unless the link loses it.
func (s *Switch) send(from, to int, frame []byte) {
	s.mu.Lock()
	link := &s.links[from][to]
	lost := link.loses(frame, s.random.Float64())
	delay := link.delays(frame)
	s.mu.Unlock()
	if lost {
		return
	}
	// A write fails when the device is down or removed. Then the frame is lost, as on a cable.
	if delay == 0 {
		_, _ = s.ports[to].Write(frame)
		return
	}
	delayed := slices.Clone(frame) // the buffer is used again
	time.AfterFunc(delay, func() { _, _ = s.ports[to].Write(delayed) })
}
