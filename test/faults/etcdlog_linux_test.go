package faults

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/test/try"
)

// minSlowRequest is the time for a read from which on the check etcd warns.
const minSlowRequest = 500 * time.Millisecond

// slowRequest is one that took at least minSlowRequest, according to the log of an etcd member.
type slowRequest struct {
	node  string
	ended time.Time
	took  time.Duration
}

// explain makes it true that this member is slow.
func (r slowRequest) explain() explanation {
	return explanation{
		reason: "etcd has logged slow requests",
		findings: []string{
			`^` + r.node + `\|etcd\|\S+ \w+: .* (took \S+ s to (read a key|give its status)|no answer within|for a database commit|took too long)`,
		},
		from: r.ended.Add(-r.took),
		to:   r.ended.Add(recovery),
	}
}

// readSlowRequests returns those that have ended since a time. The kubelet keeps the logs of the last two containers.
func (c *cluster) readSlowRequests(ctx context.Context, since time.Time) ([]slowRequest, error) {
	const search = `sed --quiet '/apply request took too long/p' /var/log/pods/kube-system_etcd-*/etcd/*.log`
	var all []slowRequest
	for _, node := range []string{"cp-1", "cp-2", "cp-3"} {
		lines, err := c.Node(node).Type(ctx, search)
		if err != nil {
			return nil, err
		}
		requests, err := parseSlowRequests(node, lines)
		if err != nil {
			return nil, err
		}
		all = append(all, requests...)
	}
	return slices.DeleteFunc(all, func(r slowRequest) bool { return r.ended.Before(since) }), nil
}

func parseSlowRequests(node, lines string) ([]slowRequest, error) {
	var requests []slowRequest
	for line := range strings.Lines(lines) {
		_, logged, isWhole := strings.Cut(line, " stderr F ") // containerd splits long lines
		if !isWhole {
			continue
		}
		var entry struct {
			Time time.Time `json:"ts"`
			Took string    `json:"took"`
		}
		if err := json.Unmarshal([]byte(logged), &entry); err != nil {
			return nil, fmt.Errorf("log of etcd on %s: %w", node, err)
		}
		took, err := time.ParseDuration(entry.Took)
		if err != nil {
			return nil, fmt.Errorf("log of etcd on %s: %w", node, err)
		}
		if took >= minSlowRequest {
			requests = append(requests, slowRequest{node: node, ended: entry.Time, took: took})
		}
	}
	return requests, nil
}

func TestParseSlowRequests(t *testing.T) {
	const lines = `2026-12-27T13:23:30.1Z stderr F {"ts":"2026-12-27T13:23:30Z","msg":"apply request took too long","took":"137.294129ms"}
2026-12-27T13:23:40.1Z stderr P {"ts":"2026-12-27T13:23:40Z","msg":"apply request took too long","took":"2s","request":"ke
2026-12-27T13:23:58.1Z stderr F {"ts":"2026-12-27T13:23:58Z","msg":"apply request took too long","took":"1.5s"}
`
	got, err := parseSlowRequests("cp-1", lines)
	try.Must(t, err)
	want := []slowRequest{{node: "cp-1", ended: time.Date(2026, 12, 27, 13, 23, 58, 0, time.UTC), took: 1500 * time.Millisecond}}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
