package service

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/peerprobe"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/network/netpath"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
)

// attempts is how many connections tell a dead endpoint from a Service that does not work.
const attempts = 8

// podFor returns the probe pod, or nil if there is none with an address of the same family as the Service.
func (c *checker) podFor(address string) *probepod.Pod {
	pod := c.env.Probe()
	service, _ := netip.ParseAddrPort(address)
	if _, hasFamily := pod.AddrFor(service.Addr()); !hasFamily {
		return nil
	}
	return pod
}

func dialerIn(pod *probepod.Pod) *net.Dialer { return &net.Dialer{Control: pod.Control} }

// onlyPodConnects reports whether all connections of the probe pod succeed, and none of the node.
func onlyPodConnects(ctx context.Context, pod *probepod.Pod, address string) bool {
	if errors.Join(connectAll(ctx, dialerIn(pod), address, attempts)...) != nil {
		return false
	}
	return !slices.Contains(connectAll(ctx, new(net.Dialer), address, attempts), nil)
}

// explainPodFailure judges a Service that the node has reached, and the probe pod has not.
func (c *checker) explainPodFailure(ctx context.Context, subject *check.Subject, pod *probepod.Pod, address string) {
	errs := connectAll(ctx, dialerIn(pod), address, attempts)
	if slices.Contains(errs, nil) || !pod.Works() {
		return
	}
	if connectAll(ctx, new(net.Dialer), address, 1)[0] != nil {
		return // it has just failed for the node, too
	}
	service, _ := netip.ParseAddrPort(address)
	source, _ := pod.AddrFor(service.Addr())
	if obstacle := c.inspector.ToService(source, netpath.TCP, c.endpointPort(ctx)); obstacle != nil {
		subject.Critical("cannot be reached from pods: %s", obstacle.Text).
			Is(obstacle.Form).Fills(fault.UFWBlank, obstacle.Names[fault.UFWBlank]).RulesOut(fault.APIServer)
		return
	}
	why := "no answer"
	if !probe.TimedOut(errs[0]) {
		why = probe.Cause(errs[0], 0)
	}
	subject.Find(peerprobe.SilenceStatus(ctx, c.env), "cannot be reached from pods, but from the node: %s", why).Is(fault.SilentToPods)
}

// endpointPort returns the port of the API servers, or 0 if it is not known.
func (c *checker) endpointPort(ctx context.Context) uint16 {
	if c.api == nil {
		return 0
	}
	server, _ := netip.ParseAddrPort(c.api.Host(ctx))
	return server.Port()
}

// connectAll opens connections at the same time, within a part of the remaining time, and returns the result of each.
func connectAll(ctx context.Context, dialer *net.Dialer, address string, count int) []error {
	ctx, cancel := check.Part(ctx, 0.4)
	defer cancel()
	errs := make([]error, count)
	var connections check.Parallel
	for i := range errs {
		connections.Go(func() {
			conn, err := dialer.DialContext(ctx, "tcp", address)
			errs[i] = err
			if err == nil {
				_ = conn.(*net.TCPConn).SetLinger(0) // API servers log connections that end before TLS, unless they are reset
				_ = conn.Close()
			}
		})
	}
	connections.Wait()
	return errs
}
