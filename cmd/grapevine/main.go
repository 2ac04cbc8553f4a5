// Command grapevine checks a Kubernetes cluster: it runs on every node, and each node
// answers for the whole cluster. This package has the flags, the subcommands and their
// output; package agent has the agent itself.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime/debug"
	"strings"
	"syscall"

	"github.com/prometheus/common/version"
	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/logging"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// badInput is the exit code for flags, files and ports that cannot be used. For a
// monitoring system that runs a subcommand as a plugin it means unknown.
const badInput = int(health.Unknown)

func main() {
	if len(os.Args) > 1 && os.Args[1] == "agent" {
		delayTimers() // before signals are handled, because it may start the program again
	}
	if info, ok := debug.ReadBuildInfo(); ok && version.Version == "" {
		version.Version, version.BuildDate = readBuildInfo(info)
	}
	logging.RedirectLibraries()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	args := os.Args[1:]
	if programName() == completerName {
		args = append([]string{cobra.ShellCompRequestCmd}, args...)
	}
	os.Exit(run(ctx, args, os.Stdout, os.Stderr))
}

// run parses args and runs the subcommand they name. It returns the exit code.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	if len(args) > 0 && args[0] == oldCompletion {
		return completeForOldScript(ctx, args[1:], stdout)
	}
	root := rootCommandFor(args)
	root.SetOut(stdout)
	root.SetErr(stderr)
	args, err := translateOldArgs(root, args)
	if err == nil {
		root.SetArgs(args)
		err = root.ExecuteContext(ctx)
	}
	var code exitCode
	switch {
	case err == nil:
		return 0
	case errors.As(err, &code):
		return int(code)
	}
	printError(stderr, err)
	return badInput
}

// exitCode ends a subcommand that has printed its result, such as an unhealthy status. Other errors mean
// bad input: run prints them and returns badInput.
type exitCode int

// Error implements error.
func (c exitCode) Error() string { return fmt.Sprintf("exit code %d", int(c)) }

// action runs a subcommand and returns the exit code. An error means bad input.
type action func(ctx context.Context, stdout, stderr io.Writer) (int, error)

// runs makes a subcommand run an action.
func runs(a action) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, _ []string) error {
		code, err := a(cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr())
		if err == nil && code != 0 {
			return exitCode(code)
		}
		return err
	}
}

var continuedLine = lazy.MustCompile(`\n\s+`)

// printError prints one line for each mistake. Indented lines continue the one before.
func printError(stderr io.Writer, err error) {
	to := screenOf(stderr)
	text := to.Hints(continuedLine.ReplaceAllString(err.Error(), " "))
	for line := range strings.Lines(text) {
		_, _ = fmt.Fprintln(stderr, to.Wrap("grapevine: "+strings.TrimSpace(line), "  "))
	}
}
