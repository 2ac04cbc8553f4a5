package dns

import (
	"errors"
	"io/fs"
	"net/netip"
	"slices"
	"time"

	"github.com/miekg/dns"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

func (s *server) subject(r *check.Report) *check.Subject {
	return r.About(s.String(), "DNS server "+s.String()+" ("+s.role+")")
}

// judgeServer exports and judges the answers of one server.
func (c *checker) judgeServer(r *check.Report, s *server, all []*server) {
	subject := s.subject(r)
	question := "cluster"
	if !s.isClusterDNS() {
		subject.Of(fault.ResolverKind)
		question = "local"
	}
	up.Bool(r, s.answered(), s.String())
	exportLatency(r, s, question, &s.udp)
	if c.OutsideName != "" {
		exportLatency(r, s, "outside", &s.outside)
	}
	if s.isOnlyForPods() {
		subject.Note("it answers pods, but not this node: pods with hostNetwork do not reach it")
	}
	if c.isUntestable(s, r.Now()) {
		subject.Unknown("cannot be tested: cluster DNS answers only pods, and this node has no probe pod")
		return
	}
	if !s.answered() {
		c.judgeSilent(subject, s, all)
		return
	}
	judgeProtocols(subject, s)
	judgeLostQueries(subject, s, all)
	if s.udp.err == nil {
		subject.Took(s.udp.took, c.Thresholds.Latency, "took %s to answer")
	}
	if s.isClusterDNS() {
		c.judgeClusterName(subject, s)
	}
	mayBeIntended := c.OutsideName == defaultOutsideName && !c.knowsOutside[s.String()] // it may know names of the cluster only
	switch {
	case c.failsOutside(s) && mayBeIntended:
		subject.Warning("does not resolve outside names: %s for %s; if that is intended, set outside_name to \"\"", s.outside.problem(), c.OutsideName).
			Is(fault.NoOutsideNames)
	case c.failsOutside(s):
		subject.Warning("does not resolve outside names: %s for %s", s.outside.problem(), c.OutsideName).Is(fault.NoOutsideNames)
	case s.outside.resolved():
		subject.Took(s.outside.took, c.Thresholds.OutsideLatency, "took %s for an outside name: %s", c.OutsideName)
	}
}

// isUntestable reports whether a server has lost queries that it is not expected to answer.
func (c *checker) isUntestable(s *server, now time.Time) bool {
	hasLostQueries := s.udp.err != nil || s.tcp.err != nil || s.earlierProblem() != ""
	return s.isClusterDNS() && hasLostQueries && !c.discovery.hasNoEndpoints() && c.podsOnly.IsUntestable(c.env, now)
}

// exportLatency exports how long a server took to answer one kind of question.
func exportLatency(r *check.Report, s *server, question string, a *answer) {
	lastTook.Set(r, a.took.Seconds(), s.String(), question)
	if a.err == nil {
		seconds.Set(r, a.took.Seconds(), question)
	}
}

// judgeSilent judges a server that answers nothing at all.
func (c *checker) judgeSilent(subject *check.Subject, s *server, all []*server) {
	problem := s.udp.problem()
	otherAnswers := func(isRelated func(*server) bool) bool {
		return slices.ContainsFunc(all, func(other *server) bool { return isRelated(other) && other.answered() })
	}
	hasNoEndpoints := c.discovery.hasNoEndpoints()
	if s.isClusterDNS() && s.fromPod == nil && !hasNoEndpoints {
		problem += " (asked from the node, without a probe pod)"
	}
	wrongPort := slices.IndexFunc(all, func(other *server) bool { return other.hasWrongPort })
	switch {
	case s.isClusterDNS() && wrongPort >= 0 && !otherAnswers((*server).isClusterDNS):
		subject.Critical("does not answer: its Service sends queries to port %d, but the pods answer on port %d",
			all[wrongPort].Port(), c.port).Is(fault.WrongPort)
	case s.endpoint != nil && c.discovery.err != nil:
		subject.Unknown("does not answer, and may no longer exist: %s; %v", problem, c.discovery.err)
	case s.endpoint != nil && s.endpoint.node != "":
		subject.Critical("does not answer: %s", problem).Blames(fault.Any, s.endpoint.node)
	case s.isClusterDNS() && hasNoEndpoints && c.discovery.wrongSelector != "":
		subject.Critical("does not answer because its Service selects no pod: the selector is %s, but the pods have %s", c.discovery.wrongSelector, addon.DNSSelector).
			Is(fault.WrongSelector)
	// Without endpoints, the error is that of this node's own rules, such as "operation not permitted".
	case s.isClusterDNS() && hasNoEndpoints && c.discovery.hasUnreadyPods:
		subject.Critical("does not answer because no DNS pod is ready: the pods run, but fail their readiness probe").
			Is(fault.UnreadyPods).Suspects(fault.Pods, "dns")
	case s.isClusterDNS() && hasNoEndpoints:
		subject.Critical("does not answer: the API server lists no ready endpoint of cluster DNS").Is(fault.NoEndpoints).Suspects(fault.Pods, "dns")
	case s.isClusterDNS() && s.Addr().IsLinkLocalUnicast():
		subject.Critical("does not answer: %s; it is the DNS cache of this node", problem).Is(fault.LocalCache)
	case s.isClusterDNS() && otherAnswers(func(other *server) bool { return other.endpoint != nil }):
		subject.Critical("does not answer, but its endpoints do: %s", problem).Of(fault.ServiceKind)
	case !s.isClusterDNS() && otherAnswers(func(other *server) bool { return !other.isClusterDNS() }):
		subject.Warning("does not answer: %s; programs lose time before they ask the next server", problem)
	default:
		subject.Critical("does not answer: %s", problem)
	}
}

// judgeProtocols judges a server that answers over UDP or TCP, but not over both.
func judgeProtocols(subject *check.Subject, s *server) {
	switch {
	case s.udp.err != nil:
		finding := subject.Critical("answers over TCP, but not over UDP: %s", s.udp.problem())
		if s.endpoint != nil {
			finding.Blames(fault.Any, s.endpoint.node)
		}
	case s.tcp.err != nil && s.udp.truncated:
		subject.Critical("truncates its answer and does not use TCP: %s", s.tcp.problem()).Is(fault.NoTCP)
	case s.tcp.err != nil && s.isClusterDNS(): // resolvers of some providers do not support TCP
		subject.Warning("answers over UDP, but not over TCP: large answers fail, %s", s.tcp.problem()).Is(fault.NoTCP)
	}
}

// judgeLostQueries judges a server that has answered only a repeated query. The cause may be an
// endpoint behind it that does not answer.
func judgeLostQueries(subject *check.Subject, s *server, all []*server) {
	problem := s.earlierProblem()
	if problem == "" {
		return
	}
	finding := subject.Warning("answers only some of the queries: %s for the others. Check each of its endpoints", problem)
	for _, other := range all {
		if other.endpoint != nil && !other.answered() {
			finding.Blames(fault.Any, other.endpoint.node)
		}
	}
}

// judgeClusterName judges how the name of the API server is resolved.
func (c *checker) judgeClusterName(subject *check.Subject, s *server) {
	a := &s.udp
	if a.err != nil {
		a = &s.tcp
	}
	if wrong, ok := c.findWrongAddress(a); ok {
		subject.Critical("returns a wrong address: %v for %s, not %v", wrong, s.queryName, c.discovery.apiServerIPs).Is(fault.NoClusterNames)
		return
	}
	switch {
	case a.resolved():
	case a.rcode == dns.RcodeNameError && c.isDomainGuessed():
		subject.Unknown("does not resolve names of the cluster: %s for %s; if the cluster has another domain, set cluster_domain", a.problem(), s.queryName)
	default:
		subject.Critical("does not resolve names of the cluster: %s for %s", a.problem(), s.queryName).Is(fault.NoClusterNames)
	}
}

// isDomainGuessed reports whether nothing on this node says which domain the cluster has.
func (c *checker) isDomainGuessed() bool {
	return c.ClusterDomain == "" && c.env.Files.Kubelet().ClusterDomain == ""
}

// findWrongAddress returns the first address that is not one of the API server. Without their list,
// all addresses are accepted.
func (c *checker) findWrongAddress(a *answer) (netip.Addr, bool) {
	expected := c.discovery.apiServerIPs
	for _, ip := range a.addresses {
		if len(expected) > 0 && !slices.Contains(expected, ip.String()) {
			return ip, true
		}
	}
	return netip.Addr{}, false
}

// failsOutside reports whether a server does not resolve the outside name, although it should.
func (c *checker) failsOutside(s *server) bool {
	return c.OutsideName != "" && c.outsideResolves && !s.outside.resolved()
}

// judgeFile judges what is wrong with a resolv.conf itself, not with its servers.
func (c *checker) judgeFile(r *check.Report, f resolvFile, all []*server) {
	subject := r.About(f.path, f.path).Of(fault.ResolverKind)
	isEmpty := len(f.servers) == 0
	clusterDNSFails := slices.ContainsFunc(all, func(s *server) bool { return s.isClusterDNS() && !s.answered() })
	switch {
	case errors.Is(f.err, fs.ErrNotExist):
		subject.Critical("does not exist: the kubelet is configured to give it to pods, and cannot start them").Is(fault.InvalidFile)
	case f.err != nil:
		subject.Unknown("cannot be read: %v", f.err)
	case f.flaw != "":
		subject.Warning("%s: programs ignore some of its lines; save it as UTF-8 without a byte order mark, with Unix line endings", f.flaw).
			Is(fault.InvalidFile)
	case isEmpty && f.forPods && clusterDNSFails:
		subject.Warning("has no name server: CoreDNS does not start if it is configured to forward to this file").Is(fault.InvalidFile)
	case isEmpty && c.hadServers[f.path]:
		subject.Warning("no longer has a name server: programs on this node cannot resolve names").Is(fault.InvalidFile)
	}
	if !isEmpty {
		c.hadServers[f.path] = true
	}
	if f.forPods {
		c.judgeLoops(subject, f, all)
	}
}

// judgeLoops judges whether CoreDNS, which forwards to the servers of the file, would query itself.
func (c *checker) judgeLoops(subject *check.Subject, f resolvFile, all []*server) {
	for _, s := range all {
		if !slices.Contains(f.servers, s.AddrPort) {
			continue
		}
		const loop = "makes CoreDNS query itself: the kubelet gives this file to pods, and it names %v"
		fails := !s.answered() || c.failsOutside(s)
		switch {
		case s.Addr().IsLoopback():
			subject.Warning(loop+", which in a pod is the pod itself. Set resolvConf of the kubelet to the file with the real servers, such as /run/systemd/resolve/resolv.conf", s.Addr()).
				Is(fault.Loop)
		case s.isClusterDNS() && fails:
			subject.Warning(loop+", which is cluster DNS", s.Addr()).Is(fault.Loop)
		}
	}
}
