package dns

import (
	"context"
	"net/netip"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
)

// A network policy lets only pods reach cluster DNS.
func TestOnlyPodsGetAnswers(t *testing.T) {
	behindPolicy := func(handle handler) netip.AddrPort {
		return serveAt(t, "127.0.0.1", "udp tcp", handle, checktest.AllowOnlyPods)
	}
	var queries atomic.Int32
	service := behindPolicy(healthy)
	working := behindPolicy(healthy)
	broken := behindPolicy(fail(dns.RcodeServerFailure))
	dead := serve(t, "", healthy)
	lossy := behindPolicy(func(query *dns.Msg, udp bool) *dns.Msg {
		if !udp && queries.Add(1)%2 == 1 {
			return nil
		}
		return healthy(query, udp)
	})
	s := lenientSettings(service, lossy)
	s.ClusterDomain = "cluster.local"
	s.QueryTimeout = time.Second
	pod, _ := checktest.ProbePod(t, checktest.PodAddr, checktest.PodSocket)
	c := &checker{settings: s, env: checktest.Node(t, nil), knowsOutside: map[string]bool{}}
	c.env.ProbePod = func() *probepod.Pod { return pod }
	c.podsOnly.Server = fault.DNS
	c.discovery.endpoints = []endpoint{{AddrPort: working}, {AddrPort: broken}, {AddrPort: dead, node: "n2"}}
	run := checktest.Of(c.run, time.Minute)

	got := run.Until(t, "the answers of the pod count", func(s checktest.Seen) bool {
		const note = "it answers pods, but not this node: pods with hostNetwork do not reach it"
		// Queries run at the same time, so all that a run judges may by chance be those that get an answer.
		hasLostOne := s.Is(lossy.String(), health.Warning, "answers only some of the queries")
		return s.Is(service.String(), health.OK, note) && s.Is(working.String(), health.OK, note) && hasLostOne
	})
	got.Has(1, "dns_up", service.String())
	got.Expect(broken.String(), health.Critical, "does not resolve names of the cluster: SERVFAIL")
	got.Expect(dead.String(), health.Critical, "does not answer: connection refused")
	if !slices.Contains(got.Facts, health.Fact{Name: health.PodsOnly, Subject: "dns", Value: "true"}) {
		t.Errorf("facts %v", got.Facts)
	}
	facts := got.Facts

	t.Log("the probe pod is being replaced")
	pod = nil
	run.Run(t).Expect(service.String(), health.Unknown, "cluster DNS answers only pods, and this node has no probe pod")

	t.Log("it does not come back")
	run.Now = func() time.Time { return time.Now().Add(time.Hour) }
	run.Run(t).Expect(service.String(), health.Critical, "does not answer: ", "(asked from the node, without a probe pod)")

	t.Log("another node knows of the policy")
	c.env.Facts = func(name health.FactName) map[string]health.Facts {
		return map[string]health.Facts{"other": (&health.Snapshot{Facts: facts.Sorted()}).FactsOf(name)}
	}
	run.Run(t).Expect(service.String(), health.Unknown, "cannot be tested")

	t.Log("the Service has no pods")
	c.discovery = discovery{serviceIPs: []string{"10.96.0.10"}}
	run.Run(t).Expect(service.String(), health.Critical, "lists no ready endpoint")
}

// That the node loses a query, too, does not make the silence for pods milder.
func TestPodsGetNoAnswerAndNodeOnlySome(t *testing.T) {
	pod, _ := checktest.ProbePod(t, checktest.PodAddr, checktest.DeafSocket)
	lost := answer{err: context.DeadlineExceeded}
	s := &server{AddrPort: netip.MustParseAddrPort("127.0.0.1:53"), queryName: apiName, udp: answer{earlierProblem: "no answer"}}
	s.fromPod = &server{pod: pod, udp: lost, tcp: lost}
	c := &checker{env: checktest.Node(t, nil)}
	got := checktest.Of(func(ctx context.Context, r *check.Report) error {
		c.judgeFromPod(ctx, s.subject(r), s, nil)
		return nil
	}, time.Minute).Run(t)
	got.Expect(s.String(), health.Unknown, "does not answer pods over UDP") // no other probe pod rules out a policy
}
