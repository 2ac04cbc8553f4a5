package chart

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

const (
	namespace = "--namespace=monitoring"
	// pretendedPull is for kubelets of kubemark, which have no images but pretend to pull any.
	pretendedPull = "--set=image.pullPolicy=IfNotPresent"
)

// cluster is a real control plane with kubelets whose container runtime only pretends.
type cluster struct {
	*testing.T
	plane *real.ControlPlane
	nodes []*real.HollowNode
}

// TestUpgradeWithDeadNodes installs the chart outside of kube-system, and upgrades it while one node is dead and
// others cannot run it.
func TestUpgradeWithDeadNodes(t *testing.T) {
	c := startCluster(t)
	c.kubectl("", "create", "--filename=testdata/nodes.yaml")
	c.helm("install", "grapevine", chart, pretendedPull, "--create-namespace")
	c.await("agents on the three usual nodes", func() bool {
		status := c.agents().Status
		return status.DesiredNumberScheduled == 3 && status.NumberAvailable == 3
	})
	key := c.key("grapevine")

	try.Must(t, c.nodes[0].Kill())
	c.await("Kubernetes notices the dead node", func() bool { return c.agents().Status.NumberReady == 2 })
	c.helm("upgrade", "grapevine", chart, "--reuse-values", "--set=image.tag=second")
	c.awaitUpgrade("second")

	// As Argo CD does it. The pod of the dead node is still terminating.
	manifests := c.helm("template", "grapevine", chart, pretendedPull, "--skip-tests", "--set=image.tag=third")
	c.kubectl(manifests, "apply", "--filename=-")
	c.awaitUpgrade("third")
	if c.key("grapevine") != key {
		t.Error("the upgrades have changed the key")
	}
}

func startCluster(t *testing.T) *cluster {
	kubemark := need.Cluster(t, "helm", "kubemark")
	admission, err := filepath.Abs("testdata/admission.yaml")
	try.Must(t, err)
	plane := real.NeedControlPlane(t, real.ControlPlaneOptions{
		LeaseDuration: 90 * time.Second,
		APIServerArgs: []string{"--admission-control-config-file=" + admission},
	})
	nodes, err := real.StartHollowNodes(t.Context(), real.HollowNodesOptions{Binary: kubemark, Dir: t.TempDir(), ControlPlane: plane, Count: 3})
	try.Must(t, err)
	for _, n := range nodes {
		t.Cleanup(func() { _ = n.Kill() }) // one is dead already
	}
	return &cluster{T: t, plane: plane, nodes: nodes}
}

// awaitUpgrade returns when both living nodes run the image with a tag. They must get it one after the other.
func (c *cluster) awaitUpgrade(tag string) {
	c.Helper()
	var created []time.Time
	c.await("two agents with the tag "+tag, func() bool {
		var pods corev1.PodList
		try.Must(c.T, json.Unmarshal([]byte(c.kubectl("", "get", "pods", "--selector=app.kubernetes.io/name=grapevine", "--output=json")), &pods))
		created = nil
		for _, pod := range pods.Items {
			if strings.HasSuffix(pod.Spec.Containers[0].Image, ":"+tag) {
				created = append(created, pod.CreationTimestamp.Time)
			}
		}
		return len(created) == 2 && c.agents().Status.NumberAvailable == 2
	})
	if apart := created[0].Sub(created[1]).Abs(); apart < 9*time.Second {
		c.Errorf("the agents with the tag %s were replaced only %v apart", tag, apart)
	}
}

func (c *cluster) await(what string, isDone func() bool) {
	c.Helper()
	try.Every(2*time.Second).Until(c.T, what, func(context.Context) error {
		if !isDone() {
			return errors.New(c.kubectl("", "get", "daemonsets,pods,events", "--output=wide"))
		}
		return nil
	})
}

func (c *cluster) agents() (agents appsv1.DaemonSet) {
	c.Helper()
	try.Must(c.T, c.plane.APIServer.Get(c.Context(), "/apis/apps/v1/namespaces/monitoring/daemonsets/grapevine", &agents))
	return agents
}

func (c *cluster) kubectl(stdin string, args ...string) string {
	c.Helper()
	out, err := c.plane.Kubectl(c.Context(), stdin, append(args, namespace)...)
	try.Must(c.T, err)
	return out
}

func (c *cluster) helm(args ...string) string {
	c.Helper()
	out, err := helm(c.T, append(args, namespace, "--kubeconfig="+c.plane.APIServer.Kubeconfig)...)
	if err != nil {
		c.Fatalf("%v: %s", err, out)
	}
	return out
}
