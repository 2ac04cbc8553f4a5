package main

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/agent/web"
	"github.com/grapevine-mesh/grapevine/internal/change"
)

func changesCommand() *cobra.Command {
	o := historyOptions{path: web.ChangesPath, query: history.Query{Changes: true}}
	cmd := &cobra.Command{
		Use:   "changes",
		Short: "Show what was changed on the nodes",
		Long: `Show what was changed on the nodes: files, flags, versions, images and more.
Exits 3 when the agent does not answer.`,
		GroupID: groupCluster,
		Args:    noArgs,
		RunE:    runs(o.run),
	}
	o.addQueryFlags(cmd, "24h")
	return cmd
}

func differencesCommand() *cobra.Command {
	var c client
	cmd := &cobra.Command{
		Use:   "differences",
		Short: "Show how the nodes differ",
		Long: `Show the versions, images and settings that are not the same on all nodes.
Exits 3 when the agent does not answer.`,
		GroupID: groupCluster,
		Args:    noArgs,
		RunE: runs(func(ctx context.Context, stdout, stderr io.Writer) (int, error) {
			var differences []change.Difference
			if err := c.get(ctx, web.DifferencesPath, &differences); err != nil {
				return c.reportNoAnswer(stdout, stderr, err)
			}
			return 0, printResult(c.output, stdout, differences, report.Differences)
		}),
	}
	c.addFlags(cmd)
	c.output.addFlags(cmd, "json")
	return cmd
}
