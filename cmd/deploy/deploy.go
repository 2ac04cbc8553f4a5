package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/grapevine-mesh/grapevine/internal/base/imagefile"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// deploy installs or upgrades the agents. The chart is changed only after the image has arrived, so an earlier failure
// leaves the running agents alone.
func deploy(ctx context.Context, r *release, s settings) error {
	if err := r.prepare(ctx, s); err != nil {
		return err
	}
	nodes, err := r.plannedNodes(ctx)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "grapevine-deploy-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	built, err := buildImages(ctx, dir, nodes, s)
	if err != nil {
		return err
	}

	image := imageName{repository: imagefile.Repository, tag: built.tag}
	if s.registry != nil {
		image, err = s.registry.push(ctx, built)
	} else {
		err = loadImages(ctx, r.cluster, nodes, built, s.ssh)
	}
	if err != nil {
		return err
	}

	fmt.Printf("Installing the chart as %s in the namespace %s\n", r.name, r.namespace)
	agents, err := r.rollOut(ctx, image)
	for retries := 0; errors.Is(err, errNodeWentDown) && retries < len(nodes); retries++ {
		agents, err = r.rollOut(ctx, image)
	}
	if err != nil {
		return err
	}
	return r.printStatus(ctx, agents)
}

// undeploy removes the chart, and the images that deploy has loaded over SSH.
func undeploy(ctx context.Context, r *release, s settings) error {
	latest, err := r.latestRevision(ctx)
	if err != nil {
		return err
	}
	if latest == nil {
		r.printNotInstalled()
		return nil
	}
	installed, err := r.installedValues(ctx)
	if err != nil {
		return err
	}
	fmt.Printf("Removing the chart %s from the namespace %s\n", r.name, r.namespace)
	if _, err := r.helm(ctx, "uninstall", r.name); err != nil {
		return err
	}
	if err := r.awaitRemoval(ctx); err != nil {
		return err
	}
	nodes, err := r.cluster.nodes(ctx)
	if err != nil {
		return err
	}
	if installed.Image.Repository == imagefile.Repository {
		removeImages(ctx, nodes, s.ssh)
	}
	if names := nodesWithConditions(nodes); len(names) > 0 {
		fmt.Printf("The node conditions of Grapevine remain on %s. To remove them, see alerts/runbooks/agent.md.\n", text.List(names, 10))
	}
	fmt.Println("Grapevine is removed. Its history stays on the nodes, in /var/lib/grapevine.")
	return nil
}

func (r *release) printNotInstalled() {
	fmt.Printf("Grapevine is not installed in the namespace %s.\n", r.namespace)
}
