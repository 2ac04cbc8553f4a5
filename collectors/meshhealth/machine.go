package meshhealth

import (
	"context"
	"crypto/tls"
	"net"
	"strconv"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
)

// probeTime is in addition to requestTime, so that a slow API server does not make a machine look silent.
const probeTime = 900 * time.Millisecond

// probeMachine returns fault.Down, fault.KubeletStopped or fault.KubeletSilent for a node whose kubelet does not report.
// Firewalls may drop connections to the kubelet, so it also tries the port of ownGossip, which is open between nodes.
func probeMachine(ctx context.Context, n node, ownGossip string) fault.Form {
	if n.address == "" {
		return fault.Down
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), probeTime)
	defer cancel()
	var kubelet, gossip probe.Answer
	var probes check.Parallel
	probes.Go(func() {
		// A kubelet logs each connection that ends without a handshake. Nothing is sent, so any certificate will do.
		anyServer := &tls.Config{InsecureSkipVerify: true, CurvePreferences: probe.CheapCurves}
		kubelet = probe.Connect(ctx, net.JoinHostPort(n.address, strconv.Itoa(n.port)), anyServer)
	})
	_, port, _ := net.SplitHostPort(ownGossip)
	gossip = probe.Connect(ctx, net.JoinHostPort(n.address, port), nil)
	probes.Wait()

	isRefused := func(a probe.Answer) bool { return probe.FormOf(a.Err) == fault.NotRunning }
	switch {
	case isRefused(kubelet):
		return fault.KubeletStopped
	case kubelet.TLS > 0, gossip.Err == nil, isRefused(gossip):
		return fault.KubeletSilent
	}
	return fault.Down
}
