package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

const (
	agentLabel        = "app.kubernetes.io/name=grapevine"
	releaseAnnotation = "meta.helm.sh/release-name"
	smokeNamespace    = "grapevine-smoke"
)

// release is the installation of the chart, which may not exist yet.
type release struct {
	cluster         *cluster
	name, namespace string
	valueFlags      []string // for helm upgrade; set by chooseValues
}

// findRelease looks in all namespaces, because the agents of a second installation would find their ports in use.
func findRelease(ctx context.Context, c *cluster, namespace string) (*release, error) {
	list, err := get[appsv1.DaemonSetList](ctx, c, "/apis/apps/v1/daemonsets", agentLabel)
	if err != nil {
		return nil, err
	}
	if len(list.Items) == 0 {
		return &release{cluster: c, name: "grapevine", namespace: cmp.Or(namespace, "kube-system")}, nil
	}
	var matching []appsv1.DaemonSet
	for _, daemonSet := range list.Items {
		if namespace == "" || daemonSet.Namespace == namespace {
			matching = append(matching, daemonSet)
		}
	}
	if len(matching) == 0 {
		return nil, fmt.Errorf("the agents are installed in %s, not in %s: leave out NAMESPACE", list.Items[0].Namespace, namespace)
	}
	if len(matching) > 1 {
		return nil, fmt.Errorf("the cluster has %d installations: choose one with NAMESPACE=NAME, or use helm", len(matching))
	}
	found := matching[0]
	name := found.Annotations[releaseAnnotation]
	if name == "" {
		return nil, fmt.Errorf("the DaemonSet %s/%s was not installed by Helm: upgrade or remove it in the way it was installed", found.Namespace, found.Name)
	}
	return &release{cluster: c, name: name, namespace: found.Namespace}, nil
}

func (r *release) corePath(resource string) string {
	return "/api/v1/namespaces/" + r.namespace + "/" + resource
}

func (r *release) appsPath(resource string) string {
	return "/apis/apps/v1/namespaces/" + r.namespace + "/" + resource
}

func (r *release) selector() string { return agentLabel + ",app.kubernetes.io/instance=" + r.name }

// prepare cleans up after an interrupted run, and chooses the values.
func (r *release) prepare(ctx context.Context, s settings) error {
	if err := r.cleanUpInterrupted(ctx); err != nil {
		return err
	}
	hasSmoke, err := r.chooseValues(ctx, s)
	if err != nil || !hasSmoke {
		return err
	}
	return r.awaitSmokeNamespace(ctx)
}

// chooseValues sets valueFlags. Smoke tests are on unless the user has decided.
func (r *release) chooseValues(ctx context.Context, s settings) (hasSmoke bool, err error) {
	installed, err := r.installedValues(ctx)
	if err != nil {
		return false, err
	}
	hasSmoke = *cmp.Or(s.values.Checks.Smoke.Enabled, installed.Checks.Smoke.Enabled, new(true))
	r.valueFlags = []string{"--set=checks.smoke.enabled=" + strconv.FormatBool(hasSmoke)}
	if s.valuesFile != "" {
		r.valueFlags = append(r.valueFlags, "--values="+s.valuesFile)
	}
	return hasSmoke, nil
}

// latestRevision returns the Secret in which Helm has recorded its last operation, or nil.
func (r *release) latestRevision(ctx context.Context) (*corev1.Secret, error) {
	list, err := get[corev1.SecretList](ctx, r.cluster, r.corePath("secrets"), "owner=helm,name="+r.name)
	if err != nil || len(list.Items) == 0 {
		return nil, err
	}
	number := func(s corev1.Secret) int {
		n, _ := strconv.Atoi(s.Labels["version"])
		return n
	}
	return new(slices.MaxFunc(list.Items, func(a, b corev1.Secret) int { return number(a) - number(b) })), nil
}

// helmTimeout is how long Helm waits by default. An operation that is pending for longer has been killed.
const helmTimeout = 5 * time.Minute

// cleanUpInterrupted ends an operation of Helm that was killed or lost its connection. It would block all later ones.
func (r *release) cleanUpInterrupted(ctx context.Context) error {
	var progress progressLine
	tooLate := fmt.Errorf("another operation of Helm is in progress: see helm history %s -n %s", r.name, r.namespace)
	return poll(ctx, 2*helmTimeout, tooLate, func(ctx context.Context) (bool, error) {
		latest, err := r.latestRevision(ctx)
		switch {
		case err != nil, latest == nil, !isUnfinished(latest):
			return true, err
		case latest.Labels["status"] == uninstalling:
			_, err := r.helm(ctx, "uninstall", r.name)
			return true, err
		case time.Since(lastChange(latest)) < helmTimeout:
			progress.show("Waiting up to 5 minutes for an unfinished operation of Helm")
			return false, nil
		}
		progress.show("Discarding an interrupted operation of Helm")
		return true, r.cluster.remove(ctx, r.corePath("secrets/"+latest.Name))
	})
}

// uninstalling is a status of a revision.
const uninstalling = "uninstalling"

func isUnfinished(revision *corev1.Secret) bool {
	return slices.Contains([]string{uninstalling, "pending-install", "pending-upgrade", "pending-rollback"}, revision.Labels["status"])
}

func lastChange(revision *corev1.Secret) time.Time {
	if seconds, err := strconv.ParseInt(revision.Labels["modifiedAt"], 10, 64); err == nil {
		return time.Unix(seconds, 0)
	}
	return revision.CreationTimestamp.Time
}

const withoutSmoke = "or set checks.smoke.enabled to false in VALUES=FILE"

// awaitSmokeNamespace returns when the chart can use the namespace of smoke tests, which make undeploy may just have
// deleted.
func (r *release) awaitSmokeNamespace(ctx context.Context) error {
	var progress progressLine
	tooLate := fmt.Errorf("the namespace %s is still being deleted: see kubectl describe namespace %[1]s, %s", smokeNamespace, withoutSmoke)
	return poll(ctx, patience, tooLate, func(ctx context.Context) (bool, error) {
		isUsable, err := r.isSmokeNamespaceUsable(ctx)
		if err == nil && !isUsable {
			progress.show("Waiting until the namespace " + smokeNamespace + " is deleted")
		}
		return isUsable, err
	})
}

// isSmokeNamespaceUsable returns false without an error while the namespace is being deleted.
func (r *release) isSmokeNamespaceUsable(ctx context.Context) (bool, error) {
	namespace, err := get[corev1.Namespace](ctx, r.cluster, "/api/v1/namespaces/"+smokeNamespace, "")
	switch {
	case apierrors.IsNotFound(err):
		return true, nil
	case err != nil:
		return false, err
	case namespace.DeletionTimestamp != nil:
		return false, nil
	case namespace.Annotations[releaseAnnotation] != r.name:
		return false, fmt.Errorf("the namespace %s does not belong to the chart: delete it, %s", smokeNamespace, withoutSmoke)
	}
	return true, nil
}
