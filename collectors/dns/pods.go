package dns

import (
	"context"
	"slices"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/peerprobe"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/netpath"
	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
)

// asSeenBy returns the server for the queries of a pod, or nil if pods do not query it. pod may be nil.
func (s *server) asSeenBy(pod *probepod.Pod) *server {
	_, hasFamily := pod.AddrFor(s.Addr())
	if !hasFamily || !s.isClusterDNS() {
		return nil
	}
	return &server{AddrPort: s.AddrPort, queryName: s.queryName, pod: pod}
}

// judgeFromPod reports a server that does not answer the probe pod, unless the node's own queries say more.
func (c *checker) judgeFromPod(ctx context.Context, subject *check.Subject, s *server, all []*server) {
	if s.fromPod == nil || s.endpoint != nil || !s.fromPod.pod.Works() {
		return
	}
	ofNode := s.udp
	ofPod := s.fromPod.udp
	protocol := netpath.UDP
	status := health.Critical
	if ofPod.err == nil {
		ofNode = s.tcp
		ofPod = s.fromPod.tcp
		protocol = netpath.TCP
		status = health.Warning // only large answers need it
	}
	losesQueries := s.fromPod.udp.earlierProblem != ""
	if ofPod.err == nil && !losesQueries {
		return
	}
	source, _ := s.fromPod.pod.AddrFor(s.Addr())
	if ofPod.err == nil { // some endpoints answer, such as those on this node
		if obstacle := c.inspector.ToService(source, netpath.UDP, s.Port()); obstacle != nil {
			subject.Warning("answers only some queries of pods on %s: %s", c.env.Node, obstacle.Text).
				Is(obstacle.Form).Fills(fault.UFWBlank, obstacle.Names[fault.UFWBlank])
		}
		return
	}
	obstacle := c.inspector.ToService(source, protocol, s.Port())
	// The node may lose its queries to the same rule on the nodes of the endpoints. A setting does not explain that.
	isFirewall := obstacle != nil && obstacle.Form == fault.Firewall
	explainsPodAlone := obstacle != nil && ofNode.err == nil
	if isFirewall || explainsPodAlone {
		subject.Find(status, "does not answer pods on %s over %s: %s", c.env.Node, protocol, obstacle.Text).
			Is(obstacle.Form).Fills(fault.UFWBlank, obstacle.Names[fault.UFWBlank])
		return
	}
	hasSilentEndpoint := slices.ContainsFunc(all, func(other *server) bool { return other.endpoint != nil && !other.answered() })
	if ofNode.err != nil || hasSilentEndpoint {
		return
	}
	if peerprobe.SilenceStatus(ctx, c.env) == health.Unknown {
		status = health.Unknown
	}
	subject.Find(status, "does not answer pods over %s, but answers the node: %s", protocol, ofPod.problem()).Is(fault.SilentToPods)
}
