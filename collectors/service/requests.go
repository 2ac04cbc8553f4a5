package service

import (
	"bytes"
	"context"
	"strconv"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
)

// metricsInterval is the time between two readings of kube-proxy's metrics while it has no rejected requests.
const metricsInterval = 30 * time.Second

var readCounter = lazy.MustCompile(`(?m)^rest_client_requests_total\{code="(200|401|403)".*method="GET".*\} (\S+)$`)

// proxyRequests follows what kube-proxy reads from the API server. When it loses its permissions, it keeps its old rules
// and reports itself healthy.
type proxyRequests struct {
	readAt             time.Time
	accepted, rejected float64
	rises              int // readings with more rejected requests, since the last with more accepted ones
}

// areRejected needs two rises, because an API server that starts rejects requests for a moment.
func (p *proxyRequests) areRejected(ctx context.Context, url check.URL, now time.Time) bool {
	isDue := p.rises > 0 || now.Sub(p.readAt) >= metricsInterval
	if url == "" || !isDue {
		return false
	}
	p.readAt = now
	ctx, cancel := check.Part(ctx, 0.3)
	defer cancel()
	client, transport := probe.NewClient(nil)
	defer transport.CloseIdleConnections()
	answer := probe.GetLines(ctx, client, string(url), func(line []byte) bool { return bytes.HasPrefix(line, []byte("rest_client_requests_total")) })
	p.count(answer.Body)
	return p.rises >= 2
}

func (p *proxyRequests) count(metrics []byte) {
	var accepted, rejected float64
	for _, match := range readCounter.FindAllSubmatch(metrics, -1) {
		value, _ := strconv.ParseFloat(string(match[2]), 64)
		if string(match[1]) == "200" {
			accepted += value
		} else {
			rejected += value
		}
	}
	switch {
	case accepted != p.accepted || rejected < p.rejected:
		p.rises = 0
	case rejected > p.rejected:
		p.rises++
	}
	p.accepted = accepted
	p.rejected = rejected
}
