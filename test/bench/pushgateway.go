package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"time"

	"github.com/prometheus/client_golang/prometheus/push"
	"golang.org/x/sync/errgroup"

	"github.com/grapevine-mesh/grapevine/test/bench/fleet"
	"github.com/grapevine-mesh/grapevine/test/real"
)

// pushers is how many nodes push at the same time.
const pushers = 4

// queueTime is how long a Pushgateway has to process what it has accepted.
const queueTime = 500 * time.Millisecond

// startPushgateway starts a Pushgateway to which each node pushes its metrics. It writes nothing to the
// disk, and does not compare all series after each push: with 5,000 nodes that would take hours.
func (s *server) startPushgateway(ctx context.Context, _ int) error {
	binary, err := exec.LookPath("prometheus-pushgateway")
	if err != nil {
		return fmt.Errorf("%w: make bench-packages installs it", err)
	}
	port, err := real.FreePort()
	if err != nil {
		return err
	}
	address := fmt.Sprintf("127.0.0.1:%d", port)
	s.process = real.NewProcess(real.Command{Name: "pushgateway", Path: binary, Args: []string{
		"--web.listen-address=" + address, "--persistence.file=", "--push.disable-consistency-check", "--log.level=error",
	}})
	if err := s.process.Start(); err != nil {
		return err
	}
	s.cleanup = append(s.cleanup, s.process.Stop)
	client := &http.Client{Timeout: scrapeTimeout, Transport: &http.Transport{MaxIdleConnsPerHost: pushers}}
	s.cleanup = append(s.cleanup, func() error { client.CloseIdleConnections(); return nil })
	if err := awaitReady(ctx, client, s.process, "http://"+address+"/-/ready"); err != nil {
		return err
	}
	s.url = "http://" + address + "/metrics"
	s.change = func(ctx context.Context) error {
		s.fleet.ChangeAll()
		if err := pushAll(ctx, client, "http://"+address, s.fleet); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(queueTime):
			return nil
		}
	}
	return nil
}

// awaitReady waits until url responds with status 200.
func awaitReady(ctx context.Context, client *http.Client, p *real.Process, url string) error {
	return awaitStart(ctx, p, url+" responds", func(ctx context.Context) error {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		if err != nil {
			return err
		}
		resp, err := client.Do(req)
		if err != nil {
			return err
		}
		_ = resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			return errors.New(resp.Status)
		}
		return nil
	})
}

// pushAll pushes the latest snapshot of each node as a separate group.
func pushAll(ctx context.Context, client *http.Client, url string, f *fleet.Fleet) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(pushers)
	for _, n := range f.View().Nodes {
		group.Go(func() error {
			err := push.New(url, "grapevine").Grouping("node", n.Name).Client(client).Collector(collector{n.Snapshot}).PushContext(ctx)
			if err != nil {
				return fmt.Errorf("pushing %s: %w", n.Name, err)
			}
			return nil
		})
	}
	return group.Wait()
}
