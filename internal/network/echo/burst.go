package echo

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/netip"
	"slices"
	"syscall"
	"time"
)

// MaxBurst is the largest number of requests in a burst: the socket's buffer has room for as
// many responses.
const MaxBurst = 50

// trainLength is how many requests of a burst are sent without a pause. A node that wakes up
// for each request would spend more time on that than on the request.
const trainLength = 5

// Burst is the result of several requests in a row.
type Burst struct {
	Session uint64   // identifies this burst for Prober.CountArrived
	Sent    int      // requests that were sent before ctx ended
	Answers []Answer // in order of arrival, without duplicates
	Err     error    // last error that the network reported, such as ECONNREFUSED; may be nil
}

// Answer is one response.
type Answer struct {
	// RTT is the time that the request and the response spent on the network. It excludes
	// the responder's processing time and the time that packets waited in a socket.
	RTT time.Duration
	// Offset is the responder's clock minus this node's clock. Its error is at most RTT/2,
	// unless one of the clocks was set meanwhile.
	Offset time.Duration
	Node   string // name of the node that responded
}

// Burst sends n requests to addr from a new UDP socket, in trains of a few packets with a pause
// of gap between them. It returns when all responses have arrived, the port refuses packets, or
// ctx ends. An error means that this node could not send: no route, no socket, or a local firewall.
func (p Prober) Burst(ctx context.Context, addr netip.AddrPort, n int, gap time.Duration) (Burst, error) {
	b := Burst{Session: rand.Uint64()}
	s, err := p.openSocket(ctx, addr, b.Session, minPacket)
	if err != nil {
		return b, err
	}
	defer s.close()
	sentAt, err := b.send(s, n, gap)
	if err != nil {
		return b, err
	}
	b.receive(s, sentAt)
	return b, nil
}

// send sends up to n requests and returns when each of them was sent.
func (b *Burst) send(s *socket, n int, gap time.Duration) ([]time.Time, error) {
	sentAt := make([]time.Time, n)
	for b.Sent < n && s.ctx.Err() == nil && !b.Refused() {
		if b.Sent > 0 && b.Sent%trainLength == 0 {
			time.Sleep(gap) // meanwhile the kernel records when responses arrive
		}
		packet := s.prober.encodeRequest(requestShort, minPacket, b.Session, b.Sent)
		sentAt[b.Sent] = s.prober.now()
		_, err := s.Write(packet)
		if isNetworkError(err) { // reported for an earlier request, instead of sending this one
			b.Err = err
			sentAt[b.Sent] = s.prober.now()
			_, err = s.Write(packet)
		}
		if err != nil && !isNetworkError(err) && b.Sent == 0 {
			return nil, err
		}
		b.Sent++
	}
	return sentAt, nil
}

// receive collects the responses to the requests that were sent at the given times.
func (b *Burst) receive(s *socket, sentAt []time.Time) {
	answered := make([]bool, b.Sent)
	for len(b.Answers) < b.Sent && !b.Refused() {
		h, arrivedAt, err := s.receive()
		if isNetworkError(err) {
			b.Err = err
			continue
		}
		if err != nil { // ctx has ended
			return
		}
		seq := int(h.Seq)
		if seq >= b.Sent || answered[seq] {
			continue
		}
		answered[seq] = true
		b.Answers = append(b.Answers, h.measure(sentAt[seq], arrivedAt))
	}
}

// Refused reports whether the host rejected the requests because the port is closed.
func (b *Burst) Refused() bool { return errors.Is(b.Err, syscall.ECONNREFUSED) }

// isNetworkError reports whether err comes from an ICMP message about an earlier packet.
func isNetworkError(err error) bool {
	return slices.ContainsFunc([]error{
		syscall.ECONNREFUSED, syscall.EHOSTUNREACH, syscall.ENETUNREACH, syscall.EMSGSIZE, syscall.EPROTO, syscall.EACCES,
	}, func(known error) bool { return errors.Is(err, known) })
}

// measure evaluates a response to a request that was sent at sentAt. Both times are from this
// node's clock.
func (h *header) measure(sentAt, arrivedAt time.Time) Answer {
	// A clock that was set meanwhile, or a responder that is wrong, must not lead to a
	// negative round trip time.
	elapsed := max(0, arrivedAt.Sub(sentAt))
	processing := time.Duration(h.Left - h.Arrived)
	if processing < 0 || processing > elapsed {
		processing = 0
	}
	// Half of the difference each way, so that the time on the network cancels out. Halves
	// are added, because the sum of two differences may overflow.
	outward := h.Arrived - sentAt.UnixNano()
	back := h.Left - arrivedAt.UnixNano()
	return Answer{RTT: elapsed - processing, Offset: time.Duration(outward/2 + back/2), Node: h.node()}
}
