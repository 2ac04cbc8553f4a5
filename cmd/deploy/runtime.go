package main

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/distro"
)

// containerRuntime has the shell commands for the images of a node.
type containerRuntime struct {
	load   string // reads an image from stdin
	remove string // removes the images of make deploy
}

func runtimeOf(node corev1.Node) (containerRuntime, error) {
	info := node.Status.NodeInfo
	name, version, _ := strings.Cut(info.ContainerRuntimeVersion, "://")
	switch name {
	case "docker":
		return likeDocker("docker"), nil
	case "cri-o":
		return likeDocker("podman"), nil // it shares its images with CRI-O
	case "containerd":
		return containerd(distro.CtrOf(info.KubeletVersion, version, node.Labels)), nil
	}
	return containerRuntime{}, fmt.Errorf("images cannot be loaded into the runtime %q", name)
}

func containerd(ctr string) containerRuntime {
	// containerd lists each image a second time, by its ID: further down, with the same digest in the third column.
	const withSameDigest = `$1 ~ built { print $1; ours[$3] } $1 ~ /^sha256:/ { if ($3 in ours) print $1 }`
	return containerRuntime{
		load:   ctr + " images import -",
		remove: fmt.Sprintf("%s images list | awk -v built=%s %s | xargs -r %[1]s images rm", ctr, text.ShellQuote(builtNames), text.ShellQuote(withSameDigest)),
	}
}

func likeDocker(program string) containerRuntime {
	return containerRuntime{
		load:   program + " load",
		remove: fmt.Sprintf("%s images --format '{{.Repository}}:{{.Tag}}' | grep %s | xargs -r %[1]s rmi", program, text.ShellQuote(builtNames)),
	}
}
