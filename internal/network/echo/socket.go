package echo

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"time"
)

// socket is a UDP socket that is connected to one responder, for the requests of one session.
type socket struct {
	*net.UDPConn
	prober     Prober
	session    uint64
	ctx        context.Context // when it ends, receive returns
	stopWaking func() bool
	packet     []byte // buffer for a response
}

// openSocket opens a socket for responses of up to size bytes.
func (p Prober) openSocket(ctx context.Context, addr netip.AddrPort, session uint64, size int) (*socket, error) {
	conn, err := p.dial(ctx, "udp", addr, setSocketOptions)
	if err != nil {
		return nil, err
	}
	s := &socket{
		UDPConn: conn.(*net.UDPConn),
		prober:  p,
		session: session,
		ctx:     ctx,
		packet:  make([]byte, size),
	}
	s.stopWaking = context.AfterFunc(ctx, func() {
		_ = s.SetReadDeadline(time.Unix(1, 0)) // in the past: interrupts receive
	})
	return s, nil
}

func (s *socket) close() {
	s.stopWaking()
	_ = s.Close() // an error does not matter: the caller has its responses
}

// receive returns the next response of the session, and when it arrived on this node's clock.
// After the end of ctx it still returns responses that had arrived before, because this node
// may have been too busy to read them.
func (s *socket) receive() (header, time.Time, error) {
	control := make([]byte, controlSize)
	for {
		ended := s.ctx.Err()
		if ended != nil {
			_ = s.SetReadDeadline(time.Now().Add(time.Millisecond))
		}
		packetBytes, controlBytes, _, _, err := s.ReadMsgUDPAddrPort(s.packet, control)
		now := time.Now()
		readAt := s.prober.now()
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded) && ended == nil:
			continue // ctx has ended during the read
		case errors.Is(err, os.ErrDeadlineExceeded):
			return header{}, readAt, ended
		case err != nil:
			return header{}, readAt, err
		}
		waited, _ := parseControl(control[:controlBytes], now)
		if h, ok := s.prober.decodeResponse(s.packet[:packetBytes], s.session); ok {
			return h, readAt.Add(-waited), nil
		}
	}
}
