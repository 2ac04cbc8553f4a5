package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// usageErrorf returns an error about how a subcommand was called. It names the help.
func usageErrorf(cmd *cobra.Command, format string, args ...any) error {
	return fmt.Errorf(format+"; see %s --help", append(args, cmd.CommandPath())...)
}

// explainFlagError replaces the errors of pflag. They repeat the value of the flag, which may be a password,
// and suggest nothing.
func explainFlagError(cmd *cobra.Command, err error) error {
	var invalid *pflag.InvalidValueError
	var unknown *pflag.NotExistError
	switch {
	case errors.As(err, &invalid):
		return usageErrorf(cmd, "--%s: %w", invalid.GetFlag().Name, errors.Unwrap(invalid))
	case errors.As(err, &unknown) && unknown.GetSpecifiedShortnames() == "":
		name, _, hasValue := strings.Cut("--"+unknown.GetSpecifiedName(), " ")
		if hasValue { // as in the args of a container
			return usageErrorf(cmd, "%s and its value are one argument: write %s=VALUE", name, name)
		}
		return usageErrorf(cmd, "unknown flag %s%s", name, suggest(name, flagNames(cmd)))
	}
	return usageErrorf(cmd, "%w", err)
}

func flagNames(cmd *cobra.Command) (names []string) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, "--"+f.Name) })
	return names
}

// noArgs is for commands that take only flags and subcommands.
func noArgs(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	return unexpectedArg(cmd, args[0])
}

// oneArg makes a command take one argument.
func oneArg(target *string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch len(args) {
		case 0:
			return usageErrorf(cmd, "an argument is missing: %s", cmd.UseLine())
		case 1:
			*target = args[0]
			return nil
		}
		return unexpectedArg(cmd, args[1])
	}
}

// nodeArg makes a command take the name of a node as its argument, like the flag --node that sets node.
func nodeArg(node *string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) == 0:
			return nil
		case strings.Contains(args[0], "://"):
			return unexpectedArg(cmd, args[0])
		case len(args) > 1:
			return unexpectedArg(cmd, args[1])
		case *node != "" && *node != args[0]:
			return usageErrorf(cmd, "two nodes: %s and --node %s", args[0], *node)
		}
		*node = args[0]
		return nil
	}
}

// unexpectedArg explains why arg is wrong. It does not repeat a URL, which may hold a password.
func unexpectedArg(cmd *cobra.Command, arg string) error {
	switch {
	case strings.Contains(arg, "://"):
		return usageErrorf(cmd, "a URL without its flag")
	case arg == "true" || arg == "false":
		return usageErrorf(cmd, "%q: a flag that is on or off has no value: write --flag or --no-flag", arg)
	case cmd.HasSubCommands():
		return usageErrorf(cmd, "unknown command %q%s", arg, suggest(arg, subcommandNames(cmd)))
	}
	return usageErrorf(cmd, "unexpected argument %q", arg)
}

// suggest returns " (did you mean X?)" for a name that is similar to one that exists or a part of it, or "".
func suggest(name string, existing []string) string {
	// The library compares the names of commands, so these become some.
	names := &cobra.Command{SuggestionsMinimumDistance: 2}
	for _, n := range existing {
		names.AddCommand(&cobra.Command{Use: n, Run: func(*cobra.Command, []string) {}})
	}
	similar := names.SuggestionsFor(name)
	const minPart = 3 // shorter ones are in too many names
	part := strings.ToLower(strings.TrimLeft(name, "-"))
	for _, n := range existing {
		if len(part) >= minPart && strings.Contains(strings.ToLower(n), part) && !slices.Contains(similar, n) {
			similar = append(similar, n)
		}
	}
	if len(similar) == 0 || name == "" {
		return ""
	}
	return " (did you mean " + strings.Join(similar[:min(3, len(similar))], " or ") + "?)"
}

// requireFlags makes a command fail without these flags.
func requireFlags(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		if err := cmd.MarkFlagRequired(name); err != nil {
			panic(err) // a mistake in this program
		}
	}
}
