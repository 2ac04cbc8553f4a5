package smoke

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-kit/log"
	"go.uber.org/goleak"

	"github.com/grapevine-mesh/grapevine/internal/containers"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// writeImage writes the image that the pods run to a file, and returns its path.
func writeImage(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "image.tar")
	f, err := os.Create(path)
	try.Must(t, err)
	image := containers.Image{Names: []string{containers.DefaultImage}, Binary: need.Program(t, "grapevine")}
	try.Must(t, image.Write(f))
	try.Must(t, f.Close())
	return path
}

// startCluster starts a cluster that has the image on every node.
func startCluster(t *testing.T, o real.ClusterOptions) *real.Cluster {
	t.Helper()
	o.DNS = true
	cluster := real.NeedCluster(t, o)
	image := writeImage(t)
	for _, n := range cluster.Nodes {
		try.Must(t, n.Containerd.Import(t.Context(), image))
	}
	return cluster
}

func openClient(t *testing.T, kubeconfig string) *kube.Client {
	t.Helper()
	c, err := kube.New(kube.Options{Kubeconfig: kubeconfig, Files: nodefiles.Default(), Logger: log.NewNopLogger()})
	try.Must(t, err)
	t.Cleanup(c.Close)
	return c
}

const (
	// longPatience is far more time than a step takes, because the machine may be busy.
	longPatience = 90 * time.Second
	// shortPatience is for steps that wait until it ends.
	shortPatience = 10 * time.Second
)

// settingsFor returns settings for runs in a namespace of their own.
func settingsFor(namespace string) Settings {
	s := Default()
	s.Namespace = namespace
	s.Patience = longPatience
	s.Deadline = 4 * longPatience
	return s
}

// partHooks change a run after a part of a step, by the name of the step.
type partHooks map[string]func(*run)

// setPatience shortens the time for a step that will not succeed, and leaves enough for others.
func setPatience(d time.Duration) func(*run) { return func(r *run) { r.settings.Patience = d } }

// shortenClientTime is for clients that will not succeed.
func shortenClientTime(r *run) { r.clientTime = 8 * time.Second }

func makeRun(ctx context.Context, t *testing.T, c *kube.Client, s Settings, o Options, hooks partHooks) Report {
	t.Helper()
	try.Must(t, s.Validate())
	r := newRun(ctx, c, s, o)
	r.afterPart = func(step string) {
		if hook := hooks[step]; hook != nil {
			hook(r)
		}
	}
	report := r.execute(ctx)
	for _, s := range report.Steps {
		t.Logf("%-8s %-8s %5.2fs %s", s.Status, s.Name, s.Seconds, s.Reason)
	}
	t.Logf("%s: %s; nodes %v, skipped %v, notes %v, swept %v, leftovers %v", report.Status, report.Reason,
		report.Nodes, report.Skipped, report.Notes, report.RemovedOld, report.Leftovers)
	return report
}

func expectSuccess(t *testing.T, r Report) {
	t.Helper()
	for _, s := range r.Steps {
		if s.Status != health.OK {
			t.Errorf("%s is %s: %s", s.Name, s.Status, s.Reason)
		}
	}
}

// expectFailure expects that a step has failed, with all phrases in its reason, and that the run
// has ended there: no other step but StepDelete was reached after it.
func expectFailure(t *testing.T, r Report, step string, status health.Status, phrases ...string) {
	t.Helper()
	failed := slices.IndexFunc(r.Steps, func(s Step) bool { return s.Name == step })
	for i, s := range r.Steps {
		switch {
		case i == failed:
			if s.Status != status || !containsAll(s.Reason, phrases) {
				t.Errorf("%s is %s, want %s with %q: %s", s.Name, s.Status, status, phrases, s.Reason)
			}
		case i < failed || s.Name == StepDelete:
			if s.Reached() && s.Status != health.OK {
				t.Errorf("%s is %s: %s", s.Name, s.Status, s.Reason)
			}
		case s.Reached():
			t.Errorf("%s was reached: %s", s.Name, s.Reason)
		}
	}
}

func expectStep(t *testing.T, r Report, name string, status health.Status, phrases ...string) {
	t.Helper()
	step := r.Step(name)
	if step.Status != status || !containsAll(step.Reason, phrases) {
		t.Errorf("%s: want %v with %q, got %+v", name, status, phrases, step)
	}
}

func containsAll(text string, phrases []string) bool {
	return !slices.ContainsFunc(phrases, func(phrase string) bool { return !strings.Contains(text, phrase) })
}

// listByNamespace lists all objects that a run may have created, by namespace.
func listByNamespace(ctx context.Context, cluster *real.Cluster) (map[string]string, error) {
	objects := map[string]string{}
	for _, resource := range []string{
		"api/v1/pods", "api/v1/services", "api/v1/persistentvolumeclaims", "apis/batch/v1/jobs", "apis/networking.k8s.io/v1/networkpolicies",
	} {
		var list struct {
			Items []struct {
				Metadata struct{ Namespace, Name string }
			}
		}
		if err := cluster.APIServer.Get(ctx, "/"+resource, &list); err != nil {
			return nil, err
		}
		for _, o := range list.Items {
			objects[o.Metadata.Namespace] += path.Base(resource) + "/" + o.Metadata.Name + " "
		}
	}
	return objects, nil
}

func expectNoObjects(t *testing.T, cluster *real.Cluster, namespace string) {
	t.Helper()
	objects, err := listByNamespace(t.Context(), cluster)
	if err != nil || objects[namespace] != "" {
		t.Errorf("left behind: %s, %v", objects[namespace], err)
	}
}
