// Package chart tests the Helm chart: what it renders, and what a control plane makes of it. The tests in which
// its agents run are in test/e2e and test/kubeadm.
package chart

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/try"
)

const chart = "../../deploy/helm/grapevine"

func helm(t *testing.T, args ...string) (output string, err error) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), need.Cluster(t, "helm"), args...).CombinedOutput()
	return string(out), err
}

// rendering has the objects of the chart that start containers.
type rendering struct {
	agents     appsv1.DaemonSet
	probes     appsv1.DaemonSet
	probeClass schedulingv1.PriorityClass
	testPod    corev1.Pod
	keygen     batchv1.Job
	config     struct {
		Checks struct {
			Smoke struct {
				Image      string
				PullPolicy corev1.PullPolicy `json:"pull_policy"`
			}
		}
	}
}

func render(t *testing.T, chart string, args ...string) (r rendering) {
	t.Helper()
	out, err := helm(t, append([]string{"template", "grapevine", chart}, args...)...)
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for decoder := yaml.NewYAMLToJSONDecoder(strings.NewReader(out)); ; {
		var object runtime.RawExtension
		err := decoder.Decode(&object)
		if errors.Is(err, io.EOF) {
			return r
		}
		try.Must(t, err)
		var meta metav1.TypeMeta
		try.Must(t, yaml.Unmarshal(object.Raw, &meta))
		switch meta.Kind {
		case "DaemonSet":
			var set appsv1.DaemonSet
			try.Must(t, yaml.UnmarshalStrict(object.Raw, &set))
			if set.Name == "grapevine-probe" {
				r.probes = set
			} else {
				r.agents = set
			}
		case "PriorityClass":
			var class schedulingv1.PriorityClass
			try.Must(t, yaml.UnmarshalStrict(object.Raw, &class))
			if class.Name == "grapevine-probe" {
				r.probeClass = class
			}
		case "Pod":
			try.Must(t, yaml.UnmarshalStrict(object.Raw, &r.testPod))
		case "Job":
			try.Must(t, yaml.UnmarshalStrict(object.Raw, &r.keygen))
		case "ConfigMap":
			var files corev1.ConfigMap
			try.Must(t, yaml.Unmarshal(object.Raw, &files))
			try.Must(t, yaml.Unmarshal([]byte(files.Data["grapevine.yaml"]), &r.config))
		}
	}
}

func copyChart(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	try.Must(t, os.CopyFS(dir, os.DirFS(chart)))
	return dir
}

func TestFilesAreCurrentCopies(t *testing.T) {
	copies := map[string]string{"../../alerts/prometheusrule.yaml": "files", "../../deploy/smoke.yaml": "files", "../../deploy/probe.yaml": "files"}
	dashboards, err := filepath.Glob("../../dashboards/*.json")
	try.Must(t, err)
	for _, dashboard := range dashboards {
		copies[dashboard] = "files/dashboards"
	}
	for original, dir := range copies {
		want, err := os.ReadFile(original)
		try.Must(t, err)
		got, err := os.ReadFile(filepath.Join(chart, dir, filepath.Base(original)))
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("the chart has no current copy of %s: run make docs", original)
		}
	}
	try.Must(t, filepath.WalkDir(chart, func(path string, file fs.DirEntry, err error) error {
		if err == nil && file.Type() == fs.ModeSymlink {
			t.Errorf("%s is a link, which Flux leaves out", path)
		}
		return err
	}))
}

func TestRefusals(t *testing.T) {
	withoutFiles := copyChart(t)
	try.Must(t, os.RemoveAll(filepath.Join(withoutFiles, "files")))
	for value, want := range map[string]string{
		"checks.smoke.enabled=true":      "files/smoke.yaml is missing",
		"monitoring.rules=true":          "files/prometheusrule.yaml is missing",
		"monitoring.dashboards=true":     "files/dashboards is missing",
		"image.digest=latest":            "/image/digest",
		"image.pullPolicy=never":         "/image/pullPolicy",
		"mountPropagation=Bidirectional": "/mountPropagation",
		"dataPath=relative":              "/dataPath",
	} {
		out, err := helm(t, "template", withoutFiles, "--set=probe.enabled=false", "--set="+value)
		if err == nil || !strings.Contains(out, want) {
			t.Errorf("%s: want a refusal with %q, got %v: %.300s", value, want, err, out)
		}
	}
}

func TestProbePodsFollowAgents(t *testing.T) {
	// The reused values of 0.2.0 have no key probe.
	r := render(t, chart, "--set=probe=null,image.repository=registry.local/g,nodeSelector.pool=a,tolerations[0].key=b,imagePullSecrets[0].name=c")
	shared := func(set appsv1.DaemonSet) []any {
		pod := set.Spec.Template.Spec
		return []any{pod.NodeSelector, pod.Affinity, pod.Tolerations, pod.ImagePullSecrets, pod.Containers[0].Image, pod.Containers[0].ImagePullPolicy}
	}
	if got, want := shared(r.probes), shared(r.agents); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	// The scheduler goes by the policy, the kubelet by the value. The check cluster expects pods below 0 to wait.
	class := r.probeClass
	displacesNothing := class.Value < 0 && reflect.DeepEqual(class.PreemptionPolicy, new(corev1.PreemptNever))
	if name := r.probes.Spec.Template.Spec.PriorityClassName; name != class.Name || !displacesNothing {
		t.Errorf("the probe pods have the class %q, and the chart has %+v", name, class)
	}
	for _, value := range []string{"probe.enabled=false", "image.tag=0.2.0"} {
		if render(t, chart, "--set="+value).probes.Name != "" {
			t.Errorf("%s: there are probe pods", value)
		}
	}
}
