package main

import (
	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/agent/web"
)

func changesCommand() *cobra.Command {
	o := historyOptions{path: web.ChangesPath, query: history.Query{Changes: true}}
	cmd := &cobra.Command{
		Use:   "changes [NODE]",
		Short: "Show what was changed on the nodes",
		Long: `Show what was changed on the nodes: files, flags, versions, images and more.
Exits 3 when the agent does not answer.`,
		GroupID: groupCluster,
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
		RunE:    runs(showAnswer(&c, web.DifferencesPath, report.Differences)),
	}
	c.addFlags(cmd)
	c.output.addFlags(cmd, "json")
	return cmd
}
