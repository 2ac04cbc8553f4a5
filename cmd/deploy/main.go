// Deploy is what make deploy and make undeploy run, at the root of the repository. It builds the image, brings it to
// the nodes of a cluster, and installs the chart. make publish uses it to push a release. It is not part of the agent.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"golang.org/x/term"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:])
	if ctx.Err() != nil {
		err = errors.New("interrupted: run the command again to continue")
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "Error:", oneLine(err.Error()))
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	s, err := readSettings()
	if err != nil {
		return err
	}
	switch strings.Join(args, " ") {
	case "":
		return changeCluster(ctx, s, operation{plan: planDeploy, apply: deploy})
	case "--undo":
		return changeCluster(ctx, s, operation{plan: planUndeploy, apply: undeploy})
	case "--push-release":
		return pushRelease(ctx, s)
	case "--pull-release":
		return pullRelease(ctx, s)
	}
	return errors.New("run make deploy or make undeploy: docs/install.md lists their variables")
}

// operation is a change of the cluster.
type operation struct {
	plan  func(context.Context, *release, settings) (*plan, error) // nil if there is nothing to remove
	apply func(context.Context, *release, settings) error
}

func changeCluster(ctx context.Context, s settings, op operation) error {
	c, err := openCluster(s.context)
	if err != nil {
		return err
	}
	asks := !s.yes && term.IsTerminal(int(os.Stdin.Fd()))
	needsPlan := asks || s.dryRun
	if needsPlan {
		fmt.Printf("Reading the cluster %s\n", c.context)
	} else {
		fmt.Printf("This changes the cluster %s at %s.\n", c.context, c.config.Host)
	}
	r, err := findRelease(ctx, c, s.namespace)
	if err != nil {
		return err
	}
	if err := buildHelm(ctx); err != nil {
		return err
	}
	if !needsPlan {
		return op.apply(ctx, r, s)
	}

	p, err := op.plan(ctx, r, s)
	if err != nil {
		return err
	}
	if p == nil {
		r.printNotInstalled()
		return nil
	}
	if s.dryRun {
		fmt.Printf("%sThis was a dry run: nothing was changed.\n", p)
		return nil
	}
	if err := confirm(ctx, p); err != nil {
		return err
	}
	return op.apply(ctx, r, s)
}
