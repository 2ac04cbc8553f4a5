//go:build !linux

package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/smoke"
)

// nodeCommands returns commands that only say where they run.
func nodeCommands() (commands []*cobra.Command) {
	for _, name := range nodeCommandNames {
		commands = append(commands, &cobra.Command{
			Use:                name,
			Short:              "Runs only on a Linux node",
			Hidden:             true,
			DisableFlagParsing: true,
			RunE:               func(*cobra.Command, []string) error { return needsNode(name) },
		})
	}
	return commands
}

func needsNode(command string) error {
	return fmt.Errorf("%s runs only on a Linux node: run it there, or ask the agents with grapevine status", command)
}

func (o *smokeOptions) runContainers(context.Context, smokeOutput) (smoke.Report, error) {
	return smoke.Report{}, needsNode("smoke --runtime=" + o.runtime)
}

// delayTimers does nothing, because no agent runs here.
func delayTimers() {}
