package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"
)

// agentOptions are the flags of the command agent.
type agentOptions struct {
	duration   time.Duration
	warmUp     time.Duration
	interval   time.Duration
	peers      int
	agentFlags []string
}

// agentCommand returns the command that compares the cost of an agent with that of the latest release and of
// node_exporter. All run on the same machine at the same time, and are scraped in the same way.
func agentCommand() *cobra.Command {
	var o agentOptions
	cmd := &cobra.Command{
		Use:   "agent",
		Short: "Measure the cost of an agent, and compare it with the latest release and node_exporter",
		Args:  cobra.NoArgs,
		RunE: runs(func(ctx context.Context, stdout, _ io.Writer) error {
			if o.interval <= 0 || o.duration < o.interval || o.warmUp < 0 || o.peers < 0 || o.peers > 50 {
				return errors.New("--interval must be positive and at most --duration, and --peers between 0 and 50")
			}
			return runAgent(ctx, o, stdout)
		}),
	}
	cmd.Flags().DurationVar(&o.duration, "duration", 2*time.Minute, "How long to measure.")
	cmd.Flags().DurationVar(&o.warmUp, "warm-up", 70*time.Second, "How long the programs run before that.")
	cmd.Flags().DurationVar(&o.interval, "interval", 15*time.Second, "How often the programs are scraped.")
	cmd.Flags().IntVar(&o.peers, "peers", 2, "Number of other agents in the mesh.")
	cmd.Flags().StringArrayVar(&o.agentFlags, "agent-flag", nil, "Further flag for the agent; repeatable.")
	return cmd
}

// runAgent prints one line for each program and the ratios.
func runAgent(ctx context.Context, o agentOptions, out io.Writer) (err error) {
	dir, err := os.MkdirTemp("", "grapevine-bench-")
	if err != nil {
		return fmt.Errorf("creating a directory for the data: %w", err)
	}
	n := &node{dir: dir}
	defer func() { err = errors.Join(err, n.stop(), os.RemoveAll(dir)) }()
	if err := n.start(ctx, o); err != nil {
		return err
	}
	agents := agentTargets("agent", n.agents)
	released := agentTargets("release", n.released)
	exporter := &target{name: "node_exporter", url: n.exporterURL + "/metrics", pid: n.exporter.Pid()}
	fmt.Fprintf(out, "nodes=%d interval=%v release=%s\n", o.peers+1, o.interval, releasedProgram)
	if err := measureTargets(ctx, slices.Concat(agents, released, []*target{exporter}), o, out); err != nil {
		return err
	}
	if err := errors.Join(printChecks(ctx, "agent", n.agents[0], out), printChecks(ctx, "release", n.released[0], out)); err != nil {
		return err
	}
	asker, err := findAsker(ctx, n.agents)
	if err != nil {
		return err
	}
	releasedAsker, err := findAsker(ctx, n.released)
	if err != nil {
		return err
	}
	mean := meanCost(agents)
	fmt.Fprintf(out, "case=ratio cpu=%.2f rss=%.2f\n", mean.cpu/exporter.cost.cpu, mean.rss/exporter.cost.rss)
	fmt.Fprintln(out, "case=ratio_to_release", mean.comparedWith(meanCost(released)))
	fmt.Fprintln(out, "case=asker_ratio_to_release", agents[asker].cost.comparedWith(released[releasedAsker].cost))
	return nil
}

// measureTargets measures all programs at the same time, and prints the cost of each.
func measureTargets(ctx context.Context, targets []*target, o agentOptions, out io.Writer) error {
	if err := scrapeAll(ctx, targets, o.warmUp, o.interval); err != nil {
		return err
	}
	for _, t := range targets {
		if err := t.begin(); err != nil {
			return err
		}
	}
	if err := scrapeAll(ctx, targets, o.duration, o.interval); err != nil {
		return err
	}
	for _, t := range targets {
		if err := t.end(); err != nil {
			return err
		}
		fmt.Fprintln(out, t)
	}
	return nil
}
