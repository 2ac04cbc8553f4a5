package main

import "github.com/spf13/cobra"

// nodeCommands returns the commands that need a Linux node. node_other.go has their names.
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
