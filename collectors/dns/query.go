package dns

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/miekg/dns"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
)

// answer is the result of one query.
type answer struct {
	rcode     int
	addresses []netip.Addr // at most maxAddresses
	truncated bool
	took      time.Duration
	err       error // why there is no answer

	earlierProblem string // why earlier attempts had no answer; empty if there were none
	onlyForPods    bool   // the probe pod has got it, and the node none at all
}

const maxAddresses = 16

func (a *answer) resolved() bool {
	hasAddresses := len(a.addresses) > 0 || a.truncated
	return a.err == nil && a.rcode == dns.RcodeSuccess && hasAddresses
}

// problem returns why a name is not resolved: "NXDOMAIN", "no answer within 5 s".
func (a *answer) problem() string {
	switch {
	case a.err != nil:
		return probe.Cause(a.err, a.took)
	case a.rcode == dns.RcodeSuccess:
		return "an empty answer"
	}
	return dns.RcodeToString[a.rcode]
}

// queryServers sends all queries to all servers at the same time. It leaves a fifth of the time for
// the API server.
func (c *checker) queryServers(ctx context.Context, servers []*server) {
	ctx, cancel := check.Part(ctx, 0.8)
	defer cancel()
	var queries check.Parallel
	for _, s := range servers {
		s.fromPod = s.asSeenBy(c.env.Probe())
		queries.Go(func() { s.udp = c.queryWithRetries(ctx, "udp", s, s.queryName) })
		queries.Go(func() {
			s.tcp = c.queryWithRetries(ctx, "tcp", s, s.queryName)
			s.hasWrongPort = c.answersOnlyOnUsualPort(ctx, s)
		})
		if s.fromPod != nil && s.endpoint == nil { // pods use the Service
			queries.Go(func() { s.fromPod.udp = c.queryWithRetries(ctx, "udp", s.fromPod, s.queryName) })
			queries.Go(func() { s.fromPod.tcp = c.queryWithRetries(ctx, "tcp", s.fromPod, s.queryName) })
		}
		if c.OutsideName != "" {
			queries.Go(func() { s.outside = c.queryOutside(ctx, s) })
		}
	}
	queries.Wait()
}

func (c *checker) answersOnlyOnUsualPort(ctx context.Context, s *server) bool {
	if s.endpoint == nil || s.Port() == c.port || !errors.Is(s.tcp.err, syscall.ECONNREFUSED) {
		return false
	}
	usual := &server{AddrPort: netip.AddrPortFrom(s.Addr(), c.port)}
	return c.query(ctx, "udp", usual, s.queryName).err == nil
}

func (c *checker) queryOutside(ctx context.Context, s *server) answer {
	name := dns.Fqdn(c.OutsideName)
	a := c.queryWithRetries(ctx, "udp", s, name)
	if a.truncated {
		return c.queryWithRetries(ctx, "tcp", s, name)
	}
	return a
}

// queryWithRetries repeats a query that cluster DNS does not answer. Behind a Service the next queries
// may reach other endpoints, so one dead endpoint is not mistaken for a blocked protocol. The probe pod repeats
// the queries of the node, too: cluster DNS is for pods, so their answers count.
func (c *checker) queryWithRetries(ctx context.Context, network string, s *server, name string) answer {
	first := c.query(ctx, network, s, name)
	if first.err == nil || !s.isClusterDNS() {
		return first
	}
	var own, ofPod []answer
	var queries check.Parallel
	queries.Go(func() { own = c.retry(ctx, network, s, name) })
	if s.fromPod != nil {
		queries.Go(func() { ofPod = c.retry(ctx, network, s.fromPod, name) })
	}
	queries.Wait()
	answers := slices.Concat(ofPod, own)
	if len(answers) == 0 {
		return first
	}
	a := answers[0]
	a.onlyForPods = len(own) == 0
	if len(ofPod) < retries {
		a.earlierProblem = first.problem()
	}
	return a
}

const retries = 4

// retry sends a query several times at once, and returns the answers that it gets.
func (c *checker) retry(ctx context.Context, network string, s *server, name string) []answer {
	answers := check.Map(slices.Repeat([]string{name}, retries), func(name string) answer { return c.query(ctx, network, s, name) })
	return slices.DeleteFunc(answers, func(a answer) bool { return a.err != nil })
}

// query queries IPv4 addresses and, if there are none, IPv6 addresses.
func (c *checker) query(ctx context.Context, network string, server *server, name string) answer {
	ctx, cancel := context.WithTimeout(ctx, c.QueryTimeout)
	defer cancel()
	a := c.exchange(ctx, network, server, name, dns.TypeA)
	if a.err == nil && a.rcode == dns.RcodeSuccess && !a.resolved() {
		return c.exchange(ctx, network, server, name, dns.TypeAAAA)
	}
	return a
}

func (c *checker) exchange(ctx context.Context, network string, server *server, name string, recordType uint16) answer {
	client := dns.Client{Net: network, Timeout: c.QueryTimeout, UDPSize: 4096}
	if server.pod != nil {
		client.Dialer = &net.Dialer{Timeout: c.QueryTimeout, Control: server.pod.Control}
	}
	start := time.Now()
	response, took, err := client.ExchangeContext(ctx, new(dns.Msg).SetQuestion(name, recordType), server.String())
	_, isMalformed := errors.AsType[*dns.Error](err)
	isUnrelated := err == nil && !isResponseTo(name, response)
	if isMalformed || isUnrelated {
		err = errors.New("what it sends is not an answer to the query")
	}
	if err != nil {
		return answer{took: time.Since(start), err: err}
	}
	return answer{rcode: response.Rcode, truncated: response.Truncated, took: took, addresses: addressesIn(response)}
}

// isResponseTo also accepts a response without the question: some servers omit it if they refuse the
// query.
func isResponseTo(name string, m *dns.Msg) bool {
	questionMatches := len(m.Question) == 0 || strings.EqualFold(m.Question[0].Name, name)
	return m.Response && questionMatches
}

func addressesIn(response *dns.Msg) []netip.Addr {
	var addresses []netip.Addr
	for _, record := range response.Answer {
		var ip net.IP
		switch record := record.(type) {
		case *dns.A:
			ip = record.A
		case *dns.AAAA:
			ip = record.AAAA
		}
		address, ok := netip.AddrFromSlice(ip)
		if ok && len(addresses) < maxAddresses {
			addresses = append(addresses, address.Unmap())
		}
	}
	return addresses
}
