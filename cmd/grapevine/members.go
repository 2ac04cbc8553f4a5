package main

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/agent/web"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

func membersCommand() *cobra.Command {
	var c client
	cmd := &cobra.Command{
		Use:   "members",
		Short: "Show the nodes that have found each other",
		Long: `Show the nodes of the mesh, as the agent sees them.
Exits 3 when the agent does not answer.`,
		GroupID: groupCluster,
		Args:    noArgs,
		RunE:    runs(showAnswer(&c, web.StatusPath, formatMembers)),
	}
	c.addFlags(cmd)
	c.output.addFlags(cmd, "json")
	return cmd
}

func formatMembers(to screen.Screen, s diagnosis.Status) string {
	var table screen.Table
	table.Add("NODE", "UP", "DATA AGE", "ADDRESSES", "WEB", "VERSION")
	for i := range s.Nodes {
		n := &s.Nodes[i]
		up := "no"
		if n.Up {
			up = "yes"
		}
		age := "never"
		if n.AgeSeconds != nil {
			age = text.Duration(time.Duration(*n.AgeSeconds * float64(time.Second)))
		}
		table.Add(text.Clip(n.Node, maxText), up, age, strings.Join(n.Addresses, ","), n.Web, n.Version)
	}
	return table.Layout(to)
}
