package main

import "github.com/spf13/cobra"

// nodeCommands returns the commands of nodeCommandNames.
func nodeCommands() []*cobra.Command {
	return []*cobra.Command{
		agentCommand(),
		checkCommand(),
		imageCommand(),
		canaryCommand(),
		smokePodCommand(),
		probePodCommand(),
		keygenPodCommand(),
	}
}
