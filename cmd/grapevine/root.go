package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/prometheus/common/version"
	"github.com/spf13/cobra"
)

// Groups of subcommands in the help.
const (
	groupCluster = "cluster"
	groupNode    = "node"
	groupSetup   = "setup"
)

// nodeCommandNames are the commands that need a Linux node.
var nodeCommandNames = []string{"agent", "check", "image", "canary", "smoke-pod", "probe-pod", "keygen-pod"}

// rootCommandFor returns the command line for args. An agent gets it without the commands of the client, because cobra
// would keep their flags in memory as long as the agent runs.
func rootCommandFor(args []string) *cobra.Command {
	isAgent := len(args) > 0 && args[0] == "agent"
	if isAgent && !slices.Contains(args, "--help-man") {
		return rootCommandWith(nodeCommands())
	}
	return newRootCommand()
}

// newRootCommand returns the command line, with all subcommands.
func newRootCommand() *cobra.Command {
	return rootCommandWith(append([]*cobra.Command{
		statusCommand(),
		openCommand(),
		whyCommand(),
		canStopCommand(),
		historyCommand(),
		reportCommand(),
		changesCommand(),
		differencesCommand(),
		runbookCommand(),
		membersCommand(),
		silenceCommand(),
		forgetCommand(),
		testMessageCommand(),
		keygenCommand(),
		smokeCommand(),
		versionCommand(),
	}, nodeCommands()...))
}

func rootCommandWith(commands []*cobra.Command) *cobra.Command {
	root := &cobra.Command{
		Use: "grapevine",
		Long: `Checks what keeps a Kubernetes cluster alive, on every node, and answers for
the whole cluster on any of them.

--help-long shows all commands with their flags; --help-man, as a manual page.`,
		Args:              noArgs,
		RunE:              func(*cobra.Command, []string) error { return errors.New("no command; grapevine --help lists them") },
		SilenceErrors:     true, // run prints them
		SilenceUsage:      true,
		PersistentPreRunE: func(cmd *cobra.Command, _ []string) error { return readEnvironment(cmd.Flags()) },
	}
	nodeTitle := "Run on this node:"
	if isOutsideOfCluster() {
		nodeTitle = "Run a test:" // the help hides the other commands of this group
	}
	root.AddGroup(
		&cobra.Group{ID: groupCluster, Title: "Ask an agent about the cluster:"},
		&cobra.Group{ID: groupNode, Title: nodeTitle},
		&cobra.Group{ID: groupSetup, Title: "Other commands:"},
	)
	root.SetHelpCommand(helpCommand())
	root.SetCompletionCommandGroupID(groupSetup)
	root.AddCommand(commands...)

	root.PersistentFlags().BoolP("help", "h", false, "Show this help.")
	root.PersistentFlags().Bool("version", false, "Print the version.")
	addHelpFlag(root, "help-long", formatLongHelp)
	addHelpFlag(root, "help-man", formatManual)
	addNegations(root.PersistentFlags())
	root.SetVersionTemplate(version.Print("grapevine") + "\n")
	root.SetFlagErrorFunc(explainFlagError)
	root.SetUsageTemplate(strings.ReplaceAll(root.UsageTemplate(), ".FlagUsages", fmt.Sprintf(".FlagUsagesWrapped %d", helpWidth)))
	root.InitDefaultHelpCmd()
	completeSetup(root)
	if isPlugin() {
		setUpPlugin(root)
	}
	return root
}

// helpWidth is in columns.
const helpWidth = 80

// completeSetup sets up what all subcommands below cmd have in common.
func completeSetup(cmd *cobra.Command) {
	cmd.Version = programVersion() // without one, cobra ignores --version
	cmd.Flags().SortFlags = false
	addNegations(cmd.Flags())
	for _, sub := range cmd.Commands() {
		completeSetup(sub)
	}
}
