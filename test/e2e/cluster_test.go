// Package e2e runs clusters of agents with real components, and observes them as a user and
// a Prometheus do.
package e2e

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// poll is slower than try.Until, because many conditions start a program.
var poll = try.Every(500 * time.Millisecond)

// labels selects series that have at least these labels.
type labels map[string]string

// expectGauge returns an error if an agent has no such series with this value.
func expectGauge(ctx context.Context, a *real.Agent, name string, want labels, value float64) error {
	families, err := a.Scrape(ctx, "/metrics")
	if err != nil {
		return err
	}
	for _, metric := range families[name].GetMetric() {
		if want.match(metric) && metric.GetGauge().GetValue() == value {
			return nil
		}
	}
	return fmt.Errorf("%s has no %s%v with the value %v, but %v", a.Name, name, want, value, families[name].GetMetric())
}

func (l labels) match(metric *dto.Metric) bool {
	matches := 0
	for _, label := range metric.GetLabel() {
		if value, ok := l[label.GetName()]; ok && value == label.GetValue() {
			matches++
		}
	}
	return matches == len(l)
}

// awaitMesh waits until each agent reports all of them as up.
func awaitMesh(t *testing.T, agents ...*real.Agent) {
	t.Helper()
	poll.Until(t, fmt.Sprintf("%d agents are one mesh", len(agents)), func(ctx context.Context) error {
		for _, a := range agents {
			for _, b := range agents {
				if err := expectGauge(ctx, a, "grapevine_node_up", labels{"node": b.Name}, 1); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// grapevine runs the program, and returns its standard output and exit code.
func grapevine(t *testing.T, args ...string) (output string, exitCode int) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), need.Program(t, "grapevine"), args...)
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	err := cmd.Run()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	t.Logf("grapevine %s\n%s%s", strings.Join(args, " "), &stdout, &stderr)
	return stdout.String(), cmd.ProcessState.ExitCode()
}

// importImage imports the image of Grapevine on all nodes.
func importImage(t *testing.T, cluster *real.Cluster) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "image.tar")
	image, err := exec.CommandContext(t.Context(), need.Program(t, "grapevine"), "image").Output()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, image, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, n := range cluster.Nodes {
		if err := n.Containerd.Import(t.Context(), path); err != nil {
			t.Fatal(err)
		}
	}
}
