package mesh

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// The disk with the state of the last run hangs, or cannot be written. The nodes
// log that and take part without it. They are on the network of the host.
func TestBrokenDisk(t *testing.T) {
	dir := t.TempDir()
	hanging := filepath.Join(dir, "hanging")
	if err := syscall.Mkfifo(hanging, 0o600); err != nil { // reading it waits for a writer
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 2)
	var nodes []*Mesh
	for _, test := range []struct{ node, file, warning string }{
		{"a", hanging, "what an earlier run knew cannot be read"},
		{"b", filepath.Join(hanging, "state.json"), "the next run will not know what this one knows"},
	} {
		log := &logBuffer{}
		cfg := Config{
			Node:            test.node,
			Cluster:         "test",
			Bind:            "127.0.0.1:0",
			Transport:       "127.0.0.1:0",
			StateFile:       test.file,
			PublishInterval: 5 * time.Second,
			StaleAfter:      time.Minute,
			ForgetAfter:     time.Hour,
			MaxNodes:        10,
			KeepAll:         10,
			Logger:          log,
			Registry:        prometheus.NewRegistry(),
		}
		for _, n := range nodes {
			cfg.Join = append(cfg.Join, n.GossipAddr())
		}
		m, err := New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		if err := m.Listen("", ""); err != nil {
			t.Fatal(err)
		}
		nodes = append(nodes, m)
		go func() { ended <- m.Run(ctx) }()
		try.Until(t, test.warning, func(context.Context) error {
			if !strings.Contains(log.String(), test.warning) {
				return fmt.Errorf("the log:\n%s", log)
			}
			return nil
		})
	}
	try.Until(t, "all nodes see each other", func(context.Context) error { return publishAndCheckViews(t, nodes) })
	stop()
	for range nodes {
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}
}

// publishAndCheckViews publishes a frame of each node, and returns an error for each node that does not see
// all others.
func publishAndCheckViews(t *testing.T, nodes []*Mesh) error {
	t.Helper()
	var errs []error
	for _, n := range nodes {
		if err := n.Publish(newSnapshot(n.cfg.Node, 1)); err != nil {
			t.Fatal(err)
		}
		up := 0
		for _, other := range n.View().Nodes {
			if other.Up {
				up++
			}
		}
		if up != len(nodes) {
			errs = append(errs, fmt.Errorf("%s sees %d nodes", n.cfg.Node, up))
		}
	}
	return errors.Join(errs...)
}

// Of many members the same are saved each time, so that nothing is written while no node
// comes or goes.
func TestSavedPeersStayTheSame(t *testing.T) {
	members := map[string]clusterview.Member{}
	for i := range 300 {
		members[fmt.Sprint("n", i)] = clusterview.Member{State: clusterview.Alive, Gossip: fmt.Sprint("10.0.0.1:", i)}
	}
	first := savedState{}.update(1, "n0", members)
	again := first.update(1, "n0", members)
	if len(first.Peers) != maxSavedPeers || !first.equal(again) {
		t.Errorf("%v, then %v", first.Peers, again.Peers)
	}
	alone := first.update(1, "n0", nil)
	if !slices.Equal(first.Peers, alone.Peers) {
		t.Errorf("a node that is alone for a moment saves %v", alone.Peers)
	}
}
