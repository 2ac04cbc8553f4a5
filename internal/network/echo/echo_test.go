package echo

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/grapevine-mesh/grapevine/test/need"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var secret = []byte("0123456789abcdef")

// fixedKeys returns Keys that do not change.
func fixedKeys(keys ...[]byte) Keys { return func() [][]byte { return keys } }

// startResponder runs a responder until the test ends.
func startResponder(t testing.TB, address string, cfg Config) *Responder {
	t.Helper()
	r := NewResponder(cfg)
	if err := r.Listen(address); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := r.Run(ctx); err != nil {
			t.Errorf("Run: %v", err)
		}
	})
	t.Cleanup(func() { cancel(); running.Wait() })
	return r
}

// within returns a context that ends after d.
func within(t testing.TB, d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	t.Cleanup(cancel)
	return ctx
}

func TestProbes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, listen, target string }{
		{"IPv4", "127.0.0.1:0", "127.0.0.1"},
		{"IPv6", "[::1]:0", "::1"},
		{"another address of this node", ":0", "127.7.7.7"}, // an answer from 127.0.0.1 would not be seen
		{"another address of this node, IPv4 only", "0.0.0.0:0", "127.7.7.7"},
		{"IPv6 on all addresses", ":0", "::1"},
		{"IPv4 mapped to IPv6", ":0", "::ffff:127.0.0.1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			if c.target == "::1" {
				need.IPv6(t)
			}
			r := startResponder(t, c.listen, Config{Node: "n2", Keys: fixedKeys(secret)})
			p := Prober{Node: "n1", Keys: fixedKeys(secret)}
			ctx := within(t, time.Minute)
			addr := netip.AddrPortFrom(netip.MustParseAddr(c.target), r.Addr().Port())
			b, err := p.Burst(ctx, addr, MaxBurst, time.Millisecond)
			if err != nil || b.Sent != MaxBurst || len(b.Answers) != MaxBurst || b.Err != nil {
				t.Fatalf("Burst: %+v, %v", b, err)
			}
			for i, a := range b.Answers {
				if a.Node != "n2" || a.RTT < 0 || a.Offset.Abs() > time.Second {
					t.Errorf("answer %d: %+v", i, a)
				}
			}
			for session, want := range map[uint64]int{b.Session: MaxBurst, b.Session + 1: 0} {
				if n, node, err := p.CountArrived(ctx, addr, session); n != want || node != "n2" || err != nil {
					t.Errorf("CountArrived: %d on %s, %v, want %d", n, node, err, want)
				}
			}
			for _, both := range []bool{false, true} {
				for _, size := range []int{Smallest(addr.Addr()), 1500, 65535} {
					if !p.Pass(ctx, addr, size, both) {
						t.Errorf("%d bytes do not pass", size)
					}
				}
			}
			if !p.Alive(ctx, addr) {
				t.Error("not alive")
			}
			if node, err := p.Get(ctx, addr); node != "n2" || err != nil {
				t.Errorf("Get: %q, %v", node, err)
			}
		})
	}
}

// A responder accepts requests that are signed with any of its keys, and signs the response with the
// same key. So the nodes can change their keys in any order.
func TestKeysChange(t *testing.T) {
	t.Parallel()
	oldKey, newKey := secret, []byte("fedcba9876543210")
	var current atomic.Pointer[[][]byte]
	r := startResponder(t, "127.0.0.1:0", Config{Node: "n2", Keys: func() [][]byte { return *current.Load() }})
	accepts := func(key []byte) bool {
		p := Prober{Keys: fixedKeys(key)}
		node, err := p.Get(within(t, time.Minute), r.Addr())
		acceptedByTCP := err == nil && node == "n2"
		timeout := time.Minute
		if !acceptedByTCP { // no response is expected
			timeout = 100 * time.Millisecond
		}
		if acceptedByUDP := p.Pass(within(t, timeout), r.Addr(), 1000, true); acceptedByUDP != acceptedByTCP {
			t.Errorf("accepted over UDP: %v, over TCP: %v, %v", acceptedByUDP, acceptedByTCP, err)
		}
		return acceptedByTCP
	}
	for _, step := range []struct {
		keys                 [][]byte
		acceptOld, acceptNew bool
	}{
		{[][]byte{oldKey}, true, false},
		{[][]byte{oldKey, newKey}, true, true},
		{[][]byte{newKey, oldKey}, true, true},
		{[][]byte{newKey}, false, true},
	} {
		current.Store(&step.keys)
		if got := accepts(oldKey); got != step.acceptOld {
			t.Errorf("keys %q: the old key is accepted: %v", step.keys, got)
		}
		if got := accepts(newKey); got != step.acceptNew {
			t.Errorf("keys %q: the new key is accepted: %v", step.keys, got)
		}
	}
}

// Offset is the difference of the two clocks, whichever of them is wrong.
func TestOffsetOfClocks(t *testing.T) {
	t.Parallel()
	shifted := func(by time.Duration) func() time.Time {
		return func() time.Time { return time.Now().Add(by) }
	}
	for name, c := range map[string]struct{ responder, prober time.Duration }{
		"the responder is three hours behind": {responder: -3 * time.Hour},
		"the responder is ahead":              {responder: 1500 * time.Millisecond},
		"the responder is 56 years ahead":     {responder: 56 * 365 * 24 * time.Hour},
		"the prober is an hour ahead":         {prober: time.Hour},
		"both are wrong by the same time":     {responder: time.Hour, prober: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			r := startResponder(t, "127.0.0.1:0", Config{Now: shifted(c.responder)})
			b, err := Prober{Now: shifted(c.prober)}.Burst(within(t, time.Minute), r.Addr(), 3, 0)
			if err != nil || len(b.Answers) != 3 {
				t.Fatalf("%+v, %v", b, err)
			}
			want := c.responder - c.prober
			for _, a := range b.Answers {
				if deviation := (a.Offset - want).Abs(); deviation > a.RTT/2+100*time.Microsecond {
					t.Errorf("%+v deviates from %v by %v", a, want, deviation)
				}
			}
		})
	}
}

// The time that the responder needs for a request is not part of the round trip time.
func TestProcessingTimeIsExcluded(t *testing.T) {
	t.Parallel()
	const delay = 300 * time.Millisecond
	delayNext := make(chan struct{}, 1)
	r := startResponder(t, "127.0.0.1:0", Config{Now: func() time.Time {
		select {
		case <-delayNext:
			time.Sleep(delay)
		default:
		}
		return time.Now()
	}})
	for range 20 { // a busy machine may cause the same delay, but not always
		delayNext <- struct{}{}
		b, err := Prober{}.Burst(within(t, time.Minute), r.Addr(), 3, 0)
		if err != nil || len(b.Answers) != 3 {
			t.Fatalf("%+v, %v", b, err)
		}
		if !slices.ContainsFunc(b.Answers, func(a Answer) bool { return a.RTT >= delay }) {
			return
		}
	}
	t.Error("the round trip time includes the delay of the responder")
}

// All probes report a closed port.
func TestClosedPort(t *testing.T) {
	t.Parallel()
	for name, probe := range map[string]func(context.Context, netip.AddrPort) error{
		"Burst": func(ctx context.Context, addr netip.AddrPort) error {
			b, err := Prober{}.Burst(ctx, addr, 3, time.Millisecond)
			return errors.Join(err, b.Err)
		},
		"CountArrived": func(ctx context.Context, addr netip.AddrPort) error {
			_, _, err := Prober{}.CountArrived(ctx, addr, 1)
			return err
		},
		"Alive": func(ctx context.Context, addr netip.AddrPort) error {
			if !(Prober{}).Alive(ctx, addr) {
				return errors.New("a refused connection does not count as a response")
			}
			return syscall.ECONNREFUSED
		},
		"Get": func(ctx context.Context, addr netip.AddrPort) error {
			_, err := Prober{}.Get(ctx, addr)
			return err
		},
	} {
		var err error
		for range 20 { // the kernel limits how often it rejects packets, and another program may use the port
			l, listenErr := net.Listen("tcp", "127.0.0.1:0")
			if listenErr != nil {
				t.Fatal(listenErr)
			}
			_ = l.Close()
			err = probe(within(t, 3*time.Second), l.Addr().(*net.TCPAddr).AddrPort())
			if errors.Is(err, syscall.ECONNREFUSED) {
				break
			}
		}
		if !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Only valid responses count: not those of another session, duplicates, truncated ones, or those
// that are signed with another key.
func TestInvalidResponses(t *testing.T) {
	t.Parallel()
	l, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	serving.Go(func() {
		for packet := make([]byte, maxPacket); ; {
			n, from, err := l.ReadFromUDPAddrPort(packet)
			if err != nil {
				return
			}
			request, key, _ := fixedKeys(secret).decode(packet[:n])
			for _, h := range []header{
				{Kind: response, Session: request.Session + 1, Seq: request.Seq},
				{Kind: requestSameSize, Session: request.Session, Seq: request.Seq},
				{Kind: response, Session: request.Session, Seq: 200}, // no such request was sent
				{Kind: response, Session: request.Session, Seq: request.Seq, Arrived: 1<<63 - 1, Left: -1 << 63},
				{Kind: response, Session: request.Session, Seq: request.Seq}, // a duplicate
			} {
				signed := h.encode(minPacket, "n2", key)
				unsigned := h.encode(minPacket, "n2", nil)
				truncated := signed[:minPacket-1]
				for _, packet := range [][]byte{unsigned, truncated, signed} {
					_, _ = l.WriteToUDPAddrPort(packet, from)
				}
			}
		}
	})
	t.Cleanup(func() { _ = l.Close(); serving.Wait() })
	b, err := Prober{Keys: fixedKeys(secret)}.Burst(within(t, time.Minute), l.LocalAddr().(*net.UDPAddr).AddrPort(), 2, 0)
	if err != nil || len(b.Answers) != 2 || b.Answers[0].RTT < 0 || b.Answers[1].RTT < 0 {
		t.Fatalf("%+v, %v", b, err)
	}
}

// Another server listens on the port.
func TestGetFromAnotherServer(t *testing.T) {
	t.Parallel()
	const ok = "HTTP/1.1 200 OK\r\n"
	for name, c := range map[string]struct{ start, repeat, wantErr string }{
		"HTML":           {ok + "\r\n<html>", "", "none of a Grapevine"},
		"another status": {"HTTP/1.1 302 Found\r\nLocation: /login\r\n\r\n", "", "status 302"},
		"no HTTP":        {"SSH-2.0-OpenSSH_9.2p1\r\n", "", "malformed HTTP"},
		"endless header": {ok + "X: ", strings.Repeat("x", 1000), "exceeded"},
		"endless body":   {ok + "\r\n", strings.Repeat("x", 1000), "none of a Grapevine"},
		"hangs up":       {"", "", "EOF"},
		"slow":           {ok + "\r\n", "x", "deadline exceeded"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			var serving sync.WaitGroup
			serving.Go(func() {
				conn, err := l.Accept()
				if err != nil {
					return
				}
				defer conn.Close()
				_, _ = conn.Read(make([]byte, 4096)) // the request
				_, err = io.WriteString(conn, c.start)
				for err == nil && c.repeat != "" {
					if name == "slow" {
						time.Sleep(20 * time.Millisecond)
					}
					_, err = io.WriteString(conn, c.repeat)
				}
			})
			t.Cleanup(func() { _ = l.Close(); serving.Wait() })
			timeout := time.Minute
			if name == "slow" {
				timeout = 300 * time.Millisecond
			}
			_, err = Prober{}.Get(within(t, timeout), l.Addr().(*net.TCPAddr).AddrPort())
			if err == nil || !strings.Contains(err.Error(), c.wantErr) {
				t.Errorf("%v, want %q", err, c.wantErr)
			}
		})
	}
}

// Connections that send nothing are closed, so that others are served.
func TestIdleConnections(t *testing.T) {
	t.Parallel()
	r := startResponder(t, "127.0.0.1:0", Config{Node: "n2"})
	for range 100 {
		c, err := net.Dial("tcp", r.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
	}
	if node, err := (Prober{}).Get(within(t, time.Minute), r.Addr()); node != "n2" || err != nil {
		t.Errorf("Get behind idle connections: %q, %v", node, err)
	}
}

// FuzzAnswer sends any packet to a responder. Packets without a valid signature get no response,
// and no response is larger than its request.
func FuzzAnswer(f *testing.F) {
	for k := range response + 2 {
		for _, size := range []int{minPacket, minPacket + 1, 1400} {
			f.Add(header{Kind: k, Seq: 7, Session: 1}.encode(size, strings.Repeat("n", 300), secret), false)
		}
	}
	f.Add([]byte("GET / HTTP/1.1\r\n"), true)
	f.Add(make([]byte, maxPacket), true)
	r := NewResponder(Config{Node: "n2", Keys: fixedKeys(secret)})
	f.Fuzz(func(t *testing.T, packet []byte, addSignature bool) {
		if addSignature && len(packet) >= signatureSize {
			copy(packet[len(packet)-signatureSize:], sign(packet, secret))
		}
		reply, ok := r.respond(packet, 0)
		if !ok {
			return
		}
		if _, _, valid := fixedKeys(secret).decode(packet); !valid || reply.size < minPacket || reply.size > len(packet) {
			t.Fatalf("%d bytes for %d, valid signature: %v", reply.size, len(packet), valid)
		}
		encoded := r.encode(reply)
		if got, _, valid := fixedKeys(secret).decode(encoded); !valid || got.node() != "n2" {
			t.Fatalf("the response is %+v", got)
		}
		if _, ok := r.respond(encoded, 0); ok {
			t.Fatal("a response gets a response: two responders would send packets to each other for ever")
		}
		packet[len(packet)/2] ^= 1
		if _, ok := r.respond(packet, 0); ok {
			t.Fatal("a packet that was changed on its way gets a response")
		}
	})
}
