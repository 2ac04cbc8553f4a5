package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/test/kubeadm"
	"github.com/grapevine-mesh/grapevine/test/machine"
)

// agentOptions are the flags of the command agent.
type agentOptions struct {
	duration    time.Duration
	warmUp      time.Duration
	interval    time.Duration
	interactive bool
}

// agentCommand returns the command that compares the cost of the chart with that of the latest release and of
// node_exporter. All run on the same nodes at the same time, and are scraped in the same way.
func agentCommand() *cobra.Command {
	var o agentOptions
	cmd := &cobra.Command{
		Use:   "agent",
		Short: "Measure what the chart costs on each node, beside the latest release and node_exporter",
		Args:  cobra.NoArgs,
		RunE: runs(func(ctx context.Context, stdout, stderr io.Writer) error {
			if o.interval <= 0 || o.duration < o.interval {
				return errors.New("--interval must be positive and at most --duration")
			}
			return runAgent(ctx, o, stdout, stderr)
		}),
	}
	cmd.Flags().DurationVar(&o.duration, "duration", 3*time.Minute, "How long to measure.")
	cmd.Flags().DurationVar(&o.warmUp, "warm-up", 2*time.Minute, "How long the programs run before that.")
	cmd.Flags().DurationVar(&o.interval, "interval", 15*time.Second, "How often the programs are scraped.")
	cmd.Flags().BoolVar(&o.interactive, "interactive", false, "Keep the cluster, and install and measure bin/grapevine again after each Enter.")
	return cmd
}

func runAgent(ctx context.Context, o agentOptions, stdout, stderr io.Writer) (err error) {
	fmt.Fprintln(stderr, "Starting a cluster of kubeadm.")
	c, err := kubeadm.Start(ctx, kubeadm.Options{Workers: 2, Programs: []string{kubeadm.ReleasedProgram, "node_exporter"}})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Stop()) }()
	if err := installPrograms(ctx, c); err != nil {
		return err
	}
	for {
		fmt.Fprintf(stderr, "Measuring for %v, after %v of warm-up.\n", o.duration, o.warmUp)
		err := measureCluster(ctx, c, o, stdout)
		if !o.interactive {
			return err
		}
		if err != nil {
			fmt.Fprintln(stderr, "bench:", err)
		}
		fmt.Fprintln(stderr, "Enter installs bin/grapevine and measures again. Ctrl-D ends.")
		if !awaitEnter(ctx) {
			return nil
		}
		if err := c.ReplaceGrapevine(ctx); err != nil {
			return err
		}
	}
}

func installPrograms(ctx context.Context, c *kubeadm.Cluster) error {
	if err := machine.TypeOnEach(ctx, c.Nodes, "systemd-run --unit=node_exporter node_exporter"); err != nil {
		return err
	}
	if err := c.InstallLatestRelease(ctx); err != nil {
		return err
	}
	return c.InstallGrapevine(ctx)
}

// awaitEnter reports whether a line is typed before the input or ctx ends.
func awaitEnter(ctx context.Context) bool {
	typed := make(chan bool, 1)
	go func() { typed <- bufio.NewScanner(os.Stdin).Scan() }()
	select {
	case <-ctx.Done():
		return false
	case isLine := <-typed:
		return isLine
	}
}

// measureCluster measures all programs at the same time, and prints their costs.
func measureCluster(ctx context.Context, c *kubeadm.Cluster, o agentOptions, out io.Writer) error {
	var nodes []*node
	var targets []*target
	for _, m := range c.Nodes {
		n, err := findNode(ctx, c, m)
		if err != nil {
			return err
		}
		nodes = append(nodes, n)
		targets = append(targets, n.current, n.released, n.exporter)
	}
	if err := measureTargets(ctx, targets, o.warmUp, o.interval); err != nil {
		return err
	}
	if err := measureTargets(ctx, targets, o.duration, o.interval); err != nil {
		return err
	}
	var errs []error
	for _, n := range nodes {
		errs = append(errs, n.inspect(ctx, len(nodes)))
	}
	return errors.Join(printCosts(nodes, out), errors.Join(errs...))
}
