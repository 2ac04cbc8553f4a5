//go:build linux

package main

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/smoke"
)

// smokePodCommand is what the pods of a smoke test run.
func smokePodCommand() *cobra.Command {
	var part, task string
	cmd := &cobra.Command{
		Use:       "smoke-pod PART",
		Short:     "Run inside a pod of a smoke test",
		Hidden:    true,
		ValidArgs: []string{"server", "client"},
		Args:      cobra.MatchAll(oneArg(&part), cobra.OnlyValidArgs),
		RunE: runs(func(ctx context.Context, stdout, _ io.Writer) (int, error) {
			return 0, smoke.Pod(ctx, part, task, stdout)
		}),
	}
	cmd.Flags().StringVar(&task, "task", "", "What to do, as JSON.")
	bindVariable(cmd.Flags(), "task", smoke.TaskVariable)
	return cmd
}
