package main

import (
	"context"
	"fmt"
	"os"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/base/imagefile"
)

// parallelNodes stays below the 10 simultaneous logins that the sshd of a jump host accepts by default.
const parallelNodes = 8

// loadImages loads the image on all nodes that are up. A failure on such a node is an error, because the upgrade would
// replace its agent by one that cannot start.
func loadImages(ctx context.Context, c *cluster, nodes []corev1.Node, built images, ssh string) error {
	load := func(ctx context.Context, node corev1.Node, file string) error {
		return loadOverSSH(ctx, ssh, node, file)
	}
	way := "SSH"
	parallel := parallelNodes
	if local := findLocalCluster(nodes); local != nil {
		load = local.load
		way = local.program
		parallel = 1
	}
	fmt.Printf("Loading %s:%s with %s\n", imagefile.Repository, built.tag, way)

	var loaded atomic.Int32
	failures := make([]error, len(nodes))
	onEach(ctx, nodes, parallel, func(ctx context.Context, i int, node corev1.Node) {
		failures[i] = load(ctx, node, built.files[node.Status.NodeInfo.Architecture])
		if failures[i] != nil {
			fmt.Printf("  %s: not loaded\n", node.Name)
			return
		}
		fmt.Printf("  %s: loaded (%d of %d)\n", node.Name, loaded.Add(1), len(nodes))
	})
	for i, node := range nodes {
		if failures[i] == nil {
			continue
		}
		if loaded.Load() == 0 || !c.isDown(ctx, node.Name) {
			return fmt.Errorf("%s: %w; or use a registry: REGISTRY=HOST/PATH", node.Name, failures[i])
		}
		fmt.Printf("  %s is down. Run make deploy again when it is back: until then its agent cannot start.\n", node.Name)
	}
	return nil
}

func loadOverSSH(ctx context.Context, ssh string, node corev1.Node, file string) error {
	runtime, err := runtimeOf(node)
	if err != nil {
		return err
	}
	image, err := os.Open(file)
	if err != nil {
		return err
	}
	defer image.Close()
	return runAsRoot(ctx, ssh, node, runtime.load, image)
}

// removeImages removes what loadImages has loaded over SSH. The kubelet removes the rest when it needs the space.
func removeImages(ctx context.Context, nodes []corev1.Node, ssh string) {
	if findLocalCluster(nodes) != nil {
		return
	}
	fmt.Println("Removing the images")
	onEach(ctx, nodes, parallelNodes, func(ctx context.Context, _ int, node corev1.Node) {
		runtime, err := runtimeOf(node)
		if err == nil {
			err = runAsRoot(ctx, ssh, node, runtime.remove, nil)
		}
		if err != nil {
			fmt.Printf("  %s keeps them: %v\n", node.Name, err)
		}
	})
}

// onEach calls f for some nodes at a time, and limits the time for each.
func onEach(ctx context.Context, nodes []corev1.Node, parallel int, f func(context.Context, int, corev1.Node)) {
	var group errgroup.Group
	group.SetLimit(parallel)
	for i, node := range nodes {
		timeout := transferTimeout
		if !isReady(node) { // its runtime may hang
			timeout = notReadyPatience
		}
		group.Go(func() error {
			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			f(ctx, i, node)
			return nil
		})
	}
	_ = group.Wait() // no function returns an error
}
