//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/smoke"
)

// runContainers tests a container runtime of this node. Without a runtime the result is
// unknown, which is no error.
func (o *smokeOptions) runContainers(ctx context.Context, output smokeOutput) (smoke.Report, error) {
	if len(o.nodes) > 0 {
		return smoke.Report{}, errors.New("--node is for pods: --runtime=" + o.runtime + " uses this node")
	}
	if o.hasPodSettings() {
		return smoke.Report{}, fmt.Errorf("--runtime=%s goes with --image, --deadline and --patience: the other settings are for pods", o.runtime)
	}
	socket := strings.TrimPrefix(o.socket, "unix://")
	if socket != "" && !filepath.IsAbs(socket) {
		return smoke.Report{}, fmt.Errorf("--runtime.socket: %.100q is not an absolute path", socket)
	}
	program, err := os.Executable()
	if err != nil {
		return smoke.Report{}, fmt.Errorf("finding this binary: %w", err)
	}
	report, err := smoke.RunContainers(ctx, o.settings, smoke.ContainerOptions{
		Runtime: o.runtime,
		Socket:  socket,
		Files:   o.files,
		Node:    hostname(),
		Binary:  program,
		OnStep:  output.onStep(),
	})
	if errors.Is(err, nodefiles.ErrAbsent) {
		report = unknownReport(err.Error() + "; give another --runtime.socket")
		report.Server = socket
		return report, nil
	}
	return report, err
}

// hasPodSettings reports whether a setting was changed that only pods use.
func (o *smokeOptions) hasPodSettings() bool {
	allowed := smoke.Default()
	allowed.Image = o.settings.Image
	allowed.Deadline = o.settings.Deadline
	allowed.Patience = o.settings.Patience
	if o.settings.Kubeconfig == os.Getenv(kubeconfigVariable) {
		allowed.Kubeconfig = o.settings.Kubeconfig // it is set for other programs
	}
	return !reflect.DeepEqual(o.settings, allowed)
}
