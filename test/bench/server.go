package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/test/bench/fleet"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// server is a running program whose scrapes are measured.
type server struct {
	process *real.Process
	url     string       // of the scrape
	fleet   *fleet.Fleet // the nodes whose metrics it has
	// change gives all nodes new values, and returns when the server responds with them.
	change  func(context.Context) error
	cleanup []func() error // called by stop in reverse order
}

func (s *server) stop() error {
	var errs []error
	for _, f := range slices.Backward(s.cleanup) {
		errs = append(errs, f())
	}
	return errors.Join(errs...)
}

// starters has a function for each program, which starts it with a number of nodes.
var starters = map[string]func(*server, context.Context, int) error{
	"grapevine":   (*server).startGrapevine,
	"pushgateway": (*server).startPushgateway,
}

// startServer starts a program from starters.
func startServer(ctx context.Context, name string, nodes int) (*server, error) {
	s := &server{fleet: fleet.New(nodes)}
	if err := starters[name](s, ctx, nodes); err != nil {
		return nil, errors.Join(fmt.Errorf("starting %s: %w", name, err), s.stop())
	}
	return s, nil
}

// startTimeout is how long a program may take until it responds.
const startTimeout = 10 * time.Minute

// startBench starts another process of this program.
func startBench(args ...string) (*real.Process, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("finding this program: %w", err)
	}
	p := real.NewProcess(real.Command{Name: "bench " + args[0], Path: self, Args: args})
	return p, p.Start()
}

// startGrapevine starts the command serve, which responds as an agent does.
func (s *server) startGrapevine(ctx context.Context, nodes int) error {
	var err error
	s.process, err = startBench("serve", fmt.Sprintf("--nodes=%d", nodes), "--change-interval=0s")
	if err != nil {
		return err
	}
	s.cleanup = append(s.cleanup, s.process.Stop)
	base, err := awaitAddress(ctx, s.process)
	if err != nil {
		return err
	}
	s.url = base + "/metrics"
	control := newScraper()
	s.cleanup = append(s.cleanup, func() error { control.close(); return nil })
	s.change = func(ctx context.Context) error {
		s.fleet.ChangeAll()
		return control.post(ctx, base+changePath)
	}
	return nil
}

// awaitAddress waits until the command serve has printed its URL.
func awaitAddress(ctx context.Context, p *real.Process) (url string, err error) {
	err = awaitStart(ctx, p, "it has printed its address", func(context.Context) error {
		for line := range strings.Lines(p.Log()) {
			if address, ok := strings.CutPrefix(line, addressKey); ok && strings.HasSuffix(address, "\n") {
				url = strings.TrimSpace(address)
				return nil
			}
		}
		return fmt.Errorf("the output %q", p.Log())
	})
	return url, err
}

// awaitStart waits until a program that has just started meets a condition, or ends.
func awaitStart(ctx context.Context, p *real.Process, what string, condition try.Condition) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	return try.Every(10*time.Millisecond).Wait(ctx, what, func(ctx context.Context) error {
		if !p.Running() {
			return try.GiveUp(fmt.Errorf("it has ended:\n%s", p.Log()))
		}
		return condition(ctx)
	})
}
