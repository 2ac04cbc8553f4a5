package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/real"
)

const chart = "../../deploy/helm/grapevine"

// allOptions enables all optional objects of the chart. Smoke tests get more time than by default,
// since the machine may be busy.
var allOptions = "--set=" + strings.Join([]string{
	"checks.smoke.enabled=true",
	"checks.smoke.patience=1m",
	"checks.smoke.deadline=3m",
	"checks.smoke.max_latency=30s",
	"networkPolicies=true",
	"monitoring.dashboards=true",
	"imagePullSecrets[0].name=registry",
	"args[0]=--log.level=debug",
}, ",")

// helmTimeout is long, because machines stall.
const helmTimeout = "--timeout=20m"

// writeKubeadmFiles writes the files that kubeadm creates on a control plane node. $1 is the
// kubeconfig of the kubelet, $2 its configuration, and $3 the URL of etcd. $4 is a directory for
// what is written to /etc, so that this machine keeps its own. $5 is the node's name server.
const writeKubeadmFiles = `
mkdir "$4/etc" "$4/.etc"
mount -t overlay -o "lowerdir=/etc,upperdir=$4/etc,workdir=$4/.etc" overlay /etc
mkdir -p /etc/kubernetes/manifests /var/lib/kubelet /var/lib/etcd/member/wal
echo "nameserver $5" >/etc/resolv.conf
cp "$1" /etc/kubernetes/kubelet.conf
cp "$2" /var/lib/kubelet/config.yaml
echo "spec: {containers: [{command: ['etcd', '--data-dir=/var/lib/etcd', '--listen-client-urls=$3']}]}" >/etc/kubernetes/manifests/etcd.yaml
mount --make-rshared /
`

// parseResults returns the status of each result of grapevine check by "CHECK SUBJECT", and "off"
// for each check that does not run.
func parseResults(output string) (map[string]string, error) {
	var run struct {
		Results []struct{ Check, Subject, Status string }
		Off     []struct{ Check string }
	}
	if err := json.Unmarshal([]byte(output), &run); err != nil {
		return nil, fmt.Errorf("%w: %s", err, output)
	}
	statuses := map[string]string{}
	for _, result := range run.Results {
		statuses[result.Check+" "+result.Subject] = result.Status
	}
	for _, off := range run.Off {
		statuses[off.Check] = "off"
	}
	return statuses, nil
}

// TestHelm installs the chart, adds a node, upgrades, and uninstalls. Then it installs the rendered manifests.
func TestHelm(t *testing.T) {
	t.Parallel()
	program := need.Cluster(t, "helm")
	cluster := real.NeedCluster(t, real.ClusterOptions{
		Nodes:   3,
		DNS:     true,
		EtcdDir: filepath.Join(t.TempDir(), "etcd"),
	})
	importImage(t, cluster)
	kubectl := func(args ...string) string {
		t.Helper()
		out, err := cluster.Kubectl(t.Context(), "", args...)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	helm := func(args ...string) string {
		t.Helper()
		args = append(args, "--kubeconfig="+cluster.APIServer.Kubeconfig, "--namespace=kube-system")
		out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput()
		if err != nil {
			t.Fatalf("helm %s: %v\n%s", strings.Join(args, " "), err, out)
		}
		t.Logf("helm %s\n%s", strings.Join(args, " "), out)
		return string(out)
	}
	helm("lint", "--strict", chart, allOptions, "--set=monitoring.podMonitor=true,monitoring.rules=true")

	var agents []*real.Agent
	for _, n := range cluster.Nodes {
		if _, err := n.Run(t.Context(), "/bin/sh", "-ec", writeKubeadmFiles, "sh",
			n.Kubeconfig, filepath.Join(n.Dir, "kubelet.yaml"), cluster.Etcd.Members[0].ClientURL, n.Dir, cluster.DNS.Address.Addr().String()); err != nil {
			t.Fatal(err)
		}
		agents = append(agents, &real.Agent{Name: n.Name, URL: "http://" + n.IP + ":9797"})
	}
	added := cluster.Nodes[2]
	if err := added.Kubelet.Stop(); err != nil {
		t.Fatal(err)
	}
	kubectl("delete", "node", added.Name)

	// People install Grapevine when something is broken. Without Services the agents still find each other.
	var heal []func(context.Context) error
	for _, n := range cluster.Nodes[:2] {
		restore, err := n.ForgetServices(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		heal = append(heal, restore)
	}
	helm("install", "grapevine", chart, "--wait", helmTimeout)
	awaitMesh(t, agents[:2]...)
	for _, restore := range heal {
		if err := restore(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if err := added.Kubelet.Start(); err != nil {
		t.Fatal(err)
	}
	if err := cluster.AwaitNode(t.Context(), added); err != nil {
		t.Fatal(err)
	}
	awaitMesh(t, agents...)

	readKey := func() string {
		return kubectl("-n", "kube-system", "get", "secret", "grapevine", "-o", "jsonpath={.data}")
	}
	keyBefore := readKey()
	helm("upgrade", "grapevine", chart, "--wait", helmTimeout, allOptions)
	awaitMesh(t, agents...)
	if readKey() != keyBefore {
		t.Error("the upgrade has changed the key")
	}
	// On a busy machine, a node may be silent for a while when its agent is replaced. Its status is
	// then unknown, which sends no alert.
	if out, _ := grapevine(t, "history", "--url="+agents[0].URL, "--check=silent"); strings.Contains(out, "warning") || strings.Contains(out, "critical") {
		t.Errorf("during the upgrade: %s", out)
	}
	for _, check := range []string{"mesh", "host-network"} {
		if out, _ := grapevine(t, "history", "--url="+agents[0].URL, "--check="+check); !strings.HasPrefix(out, "Nothing ") {
			t.Errorf("during the upgrade: %s", out)
		}
	}
	if out := helm("test", "grapevine", helmTimeout); !strings.Contains(out, cluster.Nodes[1].Name) {
		t.Error("helm test does not show the nodes")
	}

	expectForwardedPage(t, cluster)
	expectAnswersOnLaptop(t, cluster)

	n := cluster.Nodes[0]
	pod := strings.TrimSpace(kubectl("-n", "kube-system", "get", "pods",
		"--field-selector=spec.nodeName="+n.Name, "-l", "app.kubernetes.io/name=grapevine", "-o", "name"))
	poll.Until(t, "checks have the same results in the pod and on the node", func(ctx context.Context) error {
		// Both commands return an error if a result is not OK.
		output, _ := cluster.Kubectl(ctx, "", "-n", "kube-system", "exec", pod, "--", "/grapevine", "check", "-o", "json")
		inPod, err := parseResults(output)
		if err != nil {
			return err
		}
		output, _ = n.Run(ctx, "/bin/sh", "-c", `"$1" check --node.name="$2" -o json 2>/dev/null`, "sh",
			need.Program(t, "grapevine"), n.Name)
		onNode, err := parseResults(output)
		if err != nil {
			return err
		}
		// The chart has the rights for the check cluster, and the kubelet does not.
		if inPod["cluster scheduling"] != "ok" || onNode["cluster"] != "off" {
			return fmt.Errorf("the check cluster in the pod: %v\non the node: %v", inPod, onNode)
		}
		maps.DeleteFunc(inPod, func(result, _ string) bool { return strings.HasPrefix(result, "cluster ") })
		delete(onNode, "cluster")
		if !maps.Equal(inPod, onNode) {
			return fmt.Errorf("in the pod: %v\non the node: %v", inPod, onNode)
		}
		return nil
	})

	poll.Until(t, "a smoke test succeeds", func(ctx context.Context) error {
		return expectGauge(ctx, agents[0], "grapevine_smoke_success", nil, 1)
	})

	helm("uninstall", "grapevine", "--wait", helmTimeout)
	poll.Until(t, "nothing is left", func(ctx context.Context) error {
		const kinds = "all,configmaps,secrets,serviceaccounts,clusterroles,clusterrolebindings,roles,priorityclasses,namespaces"
		objects, err := cluster.Kubectl(ctx, "", "get", kinds, "-A", "-o", "name")
		if err != nil {
			return err
		}
		if strings.Contains(objects, "grapevine") {
			return fmt.Errorf("these objects are left: %s", objects)
		}
		return nil
	})

	expectAnswerOfService(t, cluster)

	// No node is without a taint, and only the Job can create the key.
	kubectl("taint", "nodes", "--all", "dedicated=test:NoSchedule")
	applyManifests(t, cluster)
	awaitMesh(t, agents...)
	createdKey := readKey()
	manifests := applyManifests(t, cluster, "--set=podLabels.changed=job")
	if readKey() != createdKey {
		t.Error("the second Job has changed the key")
	}
	if _, err := cluster.Kubectl(t.Context(), manifests, "delete", "-f", "-"); err != nil {
		t.Fatal(err)
	}
	helm("install", "grapevine", chart)
	if readKey() != createdKey {
		t.Error("Helm has changed the key of the Job")
	}
}

// applyManifests installs the output of helm template, and returns it when all its Jobs have succeeded.
func applyManifests(t *testing.T, cluster *real.Cluster, values ...string) string {
	t.Helper()
	args := append([]string{"template", "grapevine", chart, "--namespace=kube-system", "--skip-tests"}, values...)
	manifests, err := exec.CommandContext(t.Context(), need.Program(t, "helm"), args...).Output()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := cluster.Kubectl(t.Context(), string(manifests), "apply", "-f", "-"); err != nil {
		t.Fatal(err)
	}
	if _, err := cluster.Kubectl(t.Context(), "", "-n", "kube-system", "wait", "jobs", "--all", "--for=condition=Complete", "--timeout=10m"); err != nil {
		t.Fatal(err)
	}
	return string(manifests)
}
