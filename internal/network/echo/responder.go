package echo

import (
	"context"
	"errors"
	"fmt"
	"io"
	stdlog "log"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/net/netutil"
	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"
)

// Config configures a Responder.
type Config struct {
	Node string           // name of this node, which responses contain
	Keys Keys             // requests that are signed with none of them get no response
	Now  func() time.Time // this node's clock, which responses report; nil: time.Now
}

// Responder responds to the requests of Probers on other nodes.
type Responder struct {
	cfg     Config
	udp     *net.UDPConn
	tcp     net.Listener
	network Control // nil: that of the node
	*arrivals
}

// arrivals counts the requests of the latest sessions.
type arrivals struct {
	mu       sync.Mutex // guards the fields below
	sessions [256]requestCounter
	oldest   int // index in sessions, replaced next
}

// requestCounter counts the requests of a session that have arrived.
type requestCounter struct {
	session uint64
	count   uint32
}

// NewResponder returns a Responder that does not listen yet.
func NewResponder(cfg Config) *Responder {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &Responder{cfg: cfg, arrivals: new(arrivals)}
}

// InNetwork returns a Responder for another network of this node, which does not listen yet. Each of the two can tell
// how many requests have reached the other.
func (r *Responder) InNetwork(network Control) *Responder {
	return &Responder{cfg: r.cfg, network: network, arrivals: r.arrivals}
}

// Listen opens address, which is host:port, for UDP and TCP. Port 0 selects a port that is free
// for both.
func (r *Responder) Listen(address string) error {
	const maxAttempts = 20 // a free UDP port may be in use for TCP
	for attempt := 1; ; attempt++ {
		err := r.listen(address)
		if err == nil || !strings.HasSuffix(address, ":0") || attempt == maxAttempts {
			return err
		}
	}
}

func (r *Responder) listen(address string) error {
	ctx := context.Background() // an address of this host needs no DNS, so nothing blocks
	udp, err := (&net.ListenConfig{Control: r.network.then(setSocketOptions)}).ListenPacket(ctx, "udp", address)
	if err != nil {
		return err
	}
	config := net.ListenConfig{Control: r.network, KeepAlive: noKeepAlive}
	config.SetMultipathTCP(false)
	tcp, err := config.Listen(ctx, "tcp", udp.LocalAddr().String())
	if err != nil {
		_ = udp.Close() // nothing was sent
		return err
	}
	r.udp = udp.(*net.UDPConn)
	r.tcp = tcp
	return nil
}

// Close closes the sockets that Listen has opened. It is only needed if Run is not called.
func (r *Responder) Close() {
	_ = r.udp.Close() // nothing was sent
	_ = r.tcp.Close()
}

// Addr returns the address on which the Responder listens.
func (r *Responder) Addr() netip.AddrPort { return r.udp.LocalAddr().(*net.UDPAddr).AddrPort() }

// Run responds to requests until ctx ends. Then it closes the sockets that Listen has opened.
func (r *Responder) Run(ctx context.Context) error {
	const (
		httpTimeout    = 2 * time.Second
		maxConnections = 64 // the kernel queues further ones
	)
	server := &http.Server{
		Handler:        http.HandlerFunc(r.serveHTTP),
		ReadTimeout:    httpTimeout,
		WriteTimeout:   httpTimeout,
		MaxHeaderBytes: 4096,
		ErrorLog:       stdlog.New(io.Discard, "", 0), // port scanners would fill the log
	}
	server.SetKeepAlivesEnabled(false)
	group, running := errgroup.WithContext(ctx)
	group.Go(r.serveUDP)
	group.Go(func() error { return server.Serve(netutil.LimitListener(r.tcp, maxConnections)) })
	group.Go(func() error {
		<-running.Done()
		_ = r.udp.Close() // lost responses do not matter: probers repeat their requests
		return server.Close()
	})
	err := group.Wait()
	if ctx.Err() == nil { // otherwise it was stopped, and err only says that the sockets are closed
		return fmt.Errorf("answering network probes: %w", err)
	}
	return nil
}

// serveUDP responds to UDP requests until the socket is closed. It limits the number of packets
// that it reads per second, because reading one takes some microseconds. During a flood the
// kernel drops the others.
func (r *Responder) serveUDP() error {
	packet := make([]byte, maxPacket)
	control := make([]byte, controlSize)
	limiter := rate.NewLimiter(50_000, 5000)
	for {
		time.Sleep(limiter.Reserve().Delay())
		packetBytes, controlBytes, _, from, err := r.udp.ReadMsgUDPAddrPort(packet, control)
		if errors.Is(err, net.ErrClosed) {
			return err
		}
		if err != nil { // an error of the network, such as an ICMP message: the socket still works
			time.Sleep(10 * time.Millisecond)
			continue
		}
		waited, destination := parseControl(control[:controlBytes], time.Now())
		reply, ok := r.respond(packet[:packetBytes], waited)
		if !ok {
			continue
		}
		// The prober accepts a response only from the address that it has sent the request to.
		source := sourceControl(destination)
		_, _, err = r.udp.WriteMsgUDPAddrPort(r.encode(reply), source, from)
		if errors.Is(err, syscall.EMSGSIZE) { // this node's interface has a smaller MTU than the path of the request
			reply.size = minPacket
			_, _, _ = r.udp.WriteMsgUDPAddrPort(r.encode(reply), source, from)
		}
	}
}

// serveHTTP responds to a packet in the body of an HTTP request.
func (r *Responder) serveHTTP(w http.ResponseWriter, httpRequest *http.Request) {
	packet := make([]byte, minPacket)
	_, err := io.ReadFull(httpRequest.Body, packet)
	reply, ok := r.respond(packet, 0)
	if err != nil || !ok {
		http.Error(w, "not signed with a key of this cluster", http.StatusForbidden)
		return
	}
	_, _ = w.Write(r.encode(reply))
}

// reply is a response before it is encoded.
type reply struct {
	header header
	size   int    // bytes of the packet
	key    []byte // signs the response; the request was signed with it, too
}

func (r *Responder) encode(p reply) []byte {
	return p.header.encode(p.size, r.cfg.Node, p.key)
}

// respond returns the reply to a packet that has waited in the socket for the given time. ok is
// false if the packet gets none: it is not a request, or its signature is not valid.
func (r *Responder) respond(packet []byte, waited time.Duration) (_ reply, ok bool) {
	started := time.Now()
	h, key, ok := r.cfg.Keys.decode(packet)
	if !ok || h.Kind == response {
		return reply{}, false
	}
	size := minPacket
	if h.Kind == requestSameSize {
		size = len(packet)
	}
	if h.Kind == requestCount {
		h.Count = r.countRequests(h.Session, 0)
	} else {
		h.Count = r.countRequests(h.Session, 1)
	}
	h.Kind = response
	h.Name = [maxName]byte{}
	h.Left = r.cfg.Now().UnixNano()
	h.Arrived = h.Left - int64(time.Since(started)+waited)
	return reply{header: h, size: size, key: key}, true
}

// countRequests adds arrived requests to the count of a session and returns it. Only the latest
// sessions are remembered.
func (r *Responder) countRequests(session uint64, arrived uint32) uint32 {
	r.mu.Lock()
	defer r.mu.Unlock()
	i := slices.IndexFunc(r.sessions[:], func(c requestCounter) bool { return c.session == session })
	if i < 0 {
		i = r.oldest
		r.sessions[i] = requestCounter{session: session}
		r.oldest = (r.oldest + 1) % len(r.sessions)
	}
	r.sessions[i].count += arrived
	return r.sessions[i].count
}
