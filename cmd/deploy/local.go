package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// localCluster is a cluster of kind, k3d or minikube, whose program loads images.
type localCluster struct {
	program string
	args    []string // the file follows them
	env     []string

	nodeFlag string          // selects one node; empty if the program loads the image on all nodes at once
	isLoaded bool            // the program has run for all nodes
	log      strings.Builder // what it has then written to stderr
}

var (
	kindProviderID = regexp.MustCompile(`^kind://([^/]+)/([^/]+)/`)
	k3dProviderID  = regexp.MustCompile(`^k3s://k3d-(.+)-(?:server|agent)-\d+$`)
	colors         = regexp.MustCompile(`\x1b\[[0-9;]*m`)
)

// findLocalCluster returns nil for other clusters. It looks at the nodes, because contexts can be renamed.
func findLocalCluster(nodes []corev1.Node) *localCluster {
	for _, node := range nodes {
		if match := kindProviderID.FindStringSubmatch(node.Spec.ProviderID); match != nil {
			return &localCluster{
				program:  "kind",
				args:     []string{"load", "image-archive", "--name=" + match[2]},
				env:      []string{"KIND_EXPERIMENTAL_PROVIDER=" + match[1]},
				nodeFlag: "--nodes=",
			}
		}
		if match := k3dProviderID.FindStringSubmatch(node.Spec.ProviderID); match != nil {
			return &localCluster{program: "k3d", args: []string{"image", "import", "--cluster=" + match[1]}}
		}
		if profile := node.Labels["minikube.k8s.io/name"]; profile != "" {
			return &localCluster{program: "minikube", args: []string{"image", "load", "--profile=" + profile}}
		}
	}
	return nil
}

func (l *localCluster) load(ctx context.Context, node corev1.Node, file string) error {
	if l.isLoaded {
		return l.loggedFailure(node)
	}
	if _, err := exec.LookPath(l.program); err != nil {
		return fmt.Errorf("this is a cluster of %s, but %[1]s is not in PATH: install it", l.program)
	}
	cmd := command(ctx, l.program, l.args...)
	if l.nodeFlag != "" {
		cmd.Args = append(cmd.Args, l.nodeFlag+node.Name)
	}
	cmd.Args = append(cmd.Args, file)
	cmd.Env = append(os.Environ(), l.env...)
	l.log.Reset()
	cmd.Stderr = &l.log
	if _, err := output(cmd); err != nil {
		return fmt.Errorf("%s: %s", l.program, cmp.Or(text.Clip(oneLine(l.log.String()), 1000), err.Error()))
	}
	l.isLoaded = l.nodeFlag == ""
	return l.loggedFailure(node)
}

// loggedFailure finds the failures of k3d, which only logs them, and exits with 0.
func (l *localCluster) loggedFailure(node corev1.Node) error {
	for line := range strings.Lines(l.log.String()) {
		if strings.Contains(line, "failed to copy image") || strings.Contains(line, "failed to import images in node '"+node.Name+"'") {
			return fmt.Errorf("%s: %s", l.program, text.Clip(oneLine(colors.ReplaceAllString(line, "")), 1000))
		}
	}
	return nil
}
