package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/grapevine-mesh/grapevine/internal/base/imagefile"
)

const (
	helmProgram = "bin/helm"
	chartDir    = "deploy/helm/grapevine"
)

func buildHelm(ctx context.Context) error {
	if _, err := os.Stat(helmProgram); err != nil {
		fmt.Println("Building Helm, which takes a few minutes the first time")
	}
	return runMake(ctx, "build-helm")
}

func (r *release) helm(ctx context.Context, args ...string) ([]byte, error) {
	cmd := command(ctx, helmProgram, append(args, "--kube-context="+r.cluster.context, "--namespace="+r.namespace)...)
	// Variables such as HELM_KUBEAPISERVER would select another cluster than the one that was announced.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "HELM_") })
	stdout, err := output(cmd)
	if err != nil {
		return nil, fmt.Errorf("helm %s: %w", args[0], err)
	}
	return stdout, nil
}

// upgrade installs or upgrades the chart, and keeps the values of the user.
func (r *release) upgrade(ctx context.Context, flags ...string) ([]byte, error) {
	// Server-side apply would fail on each field that somebody has changed with kubectl.
	args := []string{"upgrade", r.name, chartDir, "--install", "--create-namespace", "--reset-then-reuse-values", "--server-side=false"}
	return r.helm(ctx, slices.Concat(args, r.valueFlags, flags)...)
}

// helmFlag sets all values of the image, so that none remains of an earlier installation.
func (i imageName) helmFlag() string {
	return fmt.Sprintf("--set-string=image.repository=%s,image.tag=%s,image.digest=%s,image.pullPolicy=", i.repository, i.tag, i.digest)
}

// plannedNodes validates the values, and returns the nodes on which the chart will run agents.
func (r *release) plannedNodes(ctx context.Context) ([]corev1.Node, error) {
	printed, err := r.upgrade(ctx, imageName{repository: imagefile.Repository}.helmFlag(), "--dry-run=server", "--output=json")
	if err != nil {
		return nil, err
	}
	var planned struct{ Manifest string }
	if err := json.Unmarshal(printed, &planned); err != nil {
		return nil, fmt.Errorf("reading the output of Helm: %w", err)
	}
	for document := range strings.SplitSeq(planned.Manifest, "\n---\n") {
		var object metav1.TypeMeta
		if yaml.Unmarshal([]byte(document), &object) != nil || object.Kind != "DaemonSet" {
			continue
		}
		var daemonSet appsv1.DaemonSet
		if err := yaml.Unmarshal([]byte(document), &daemonSet); err != nil {
			return nil, fmt.Errorf("the values give an invalid DaemonSet: %w", err)
		}
		nodes, err := r.cluster.nodes(ctx)
		return selectNodes(nodes, daemonSet.Spec.Template.Spec), err
	}
	return nil, fmt.Errorf("%s has no DaemonSet", chartDir)
}

// values are those values of the chart that this program reads.
type values struct {
	Image struct {
		Repository string `json:"repository"`
	} `json:"image"`
	Checks struct {
		Smoke struct {
			Enabled *bool `json:"enabled"`
		} `json:"smoke"`
	} `json:"checks"`
}

// readValues reads a file. It returns no values if path is empty.
func readValues(path string) (values, error) {
	var v values
	if path == "" {
		return v, nil
	}
	content, err := os.ReadFile(path)
	if err == nil {
		err = yaml.Unmarshal(content, &v)
	}
	if err != nil {
		return v, fmt.Errorf("VALUES=%s: %w", path, err)
	}
	return v, nil
}

// installedValues returns what has been set for the release, without the defaults of the chart.
func (r *release) installedValues(ctx context.Context) (values, error) {
	var v values
	latest, err := r.latestRevision(ctx)
	if err != nil || latest == nil {
		return v, err
	}
	printed, err := r.helm(ctx, "get", "values", r.name, "--output=json")
	if err == nil {
		err = json.Unmarshal(printed, &v)
	}
	return v, err
}
