package e2e

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/test/real"
)

// The values of grapevine_check_status.
const (
	statusOK       = 0
	statusCritical = 2
	statusUnknown  = 3
)

// TestNodesOfACluster breaks a node, and observes it through the agent of another one. The
// problem is reported there, but not as critical while the node is cordoned. When the node
// is dead, its pod network is not blamed.
func TestNodesOfACluster(t *testing.T) {
	t.Parallel()
	cluster := real.NeedCluster(t, real.ClusterOptions{Nodes: 2, DNS: true})
	importImage(t, cluster)
	kubectl := func(args ...string) {
		t.Helper()
		if _, err := cluster.Kubectl(t.Context(), "", args...); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := cluster.Kubectl(t.Context(), podOnEachNode, "apply", "-f", "-"); err != nil {
		t.Fatal(err)
	}
	kubectl("-n", "kube-system", "rollout", "status", "deploy/everywhere", "--timeout=10m")

	observer := cluster.Nodes[0]
	broken := cluster.Nodes[1]
	observerAgent := startNodeAgent(t, cluster, observer)
	brokenAgent := startNodeAgent(t, cluster, broken, observerAgent.Gossip)
	controlPlaneAgent := startControlPlaneAgent(t, cluster, observerAgent.Gossip)
	awaitMesh(t, observerAgent, brokenAgent, controlPlaneAgent)

	// expectStatus returns a check of a result that the observer has received.
	expectStatus := func(status float64, node *real.Node, check, subject string) func(context.Context) error {
		return func(ctx context.Context) error {
			result := labels{"node": node.Name, "check": check, "subject": subject}
			return expectGauge(ctx, observerAgent, "grapevine_check_status", result, status)
		}
	}
	runtime := broken.Containerd.Socket
	for check, subject := range map[string]string{
		"cri":          runtime,
		"kubelet":      "node",
		"pods":         "system pods",
		"service":      "10.0.0.1:443",
		"host-network": observer.Name,
		"overlay":      observer.Name,
	} {
		poll.Until(t, check+" is OK", expectStatus(statusOK, broken, check, subject))
	}
	expectSharedSeries(t, observerAgent, broken.Name, 100)
	expectSharedSeries(t, observerAgent, controlPlaneAgent.Name, 300)

	kubectl("-n", "kube-system", "run", "broken", "--labels=grapevine.io/system=true", "--image=example.invalid/none:1", "--image-pull-policy=Never")
	expectDataInDashboards(t, controlPlaneAgent, observerAgent, brokenAgent)
	expectDocumentedMetrics(t, controlPlaneAgent)

	if err := broken.Containerd.Kill(); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the dead runtime is critical", expectStatus(statusCritical, broken, "cri", runtime))
	poll.Until(t, "grapevine status names the node", func(context.Context) error {
		output, exitCode := grapevine(t, "status", "--url="+observerAgent.URL)
		if exitCode != 2 || !strings.Contains(output, broken.Name) {
			return fmt.Errorf("exit code %d:\n%s", exitCode, output)
		}
		return nil
	})
	kubectl("cordon", broken.Name)
	poll.Until(t, "on the cordoned node it is unknown", expectStatus(statusUnknown, broken, "cri", runtime))
	kubectl("uncordon", broken.Name)
	poll.Until(t, "then it is critical again", expectStatus(statusCritical, broken, "cri", runtime))

	if err := broken.Stop(); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the node does not respond", expectStatus(statusCritical, observer, "host-network", broken.Name))
	poll.Until(t, "its pod network is not blamed", expectStatus(statusUnknown, observer, "overlay", broken.Name))
}

// podOnEachNode gives each of two nodes a pod network.
const podOnEachNode = `apiVersion: apps/v1
kind: Deployment
metadata: {name: everywhere, namespace: kube-system}
spec:
  replicas: 2
  selector: {matchLabels: {app: everywhere}}
  template:
    metadata: {labels: {app: everywhere}}
    spec:
      topologySpreadConstraints: [{maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: everywhere}}}]
      containers: [{name: main, image: "` + real.PauseImage + `", imagePullPolicy: Never}]
`

// startNodeAgent starts an agent on a node.
func startNodeAgent(t *testing.T, cluster *real.Cluster, n *real.Node, join ...string) *real.Agent {
	t.Helper()
	return real.NeedAgent(t, real.AgentOptions{
		Name:      n.Name,
		In:        n.Host,
		Address:   n.IP,
		Join:      join,
		ExtraArgs: []string{"--mesh.insecure"},
		Checks: []string{
			"clock", "cri", "disk", "dns", "host-network", "kubelet", "link", "mesh", "mtu", "overlay", "pods", "service", "system",
		},
		Config: fmt.Sprintf(`
checks:
  cri: {sockets: [%[1]q], interval: 5s, timeout: 2s}
  dns: %[5]s
  host-network: {interval: 5s, timeout: 3s, answer_timeout: 500ms}
  kubelet: {health_url: %[2]q, kubeconfig: %[3]q, node_name: %[4]s, interval: 5s, timeout: 3s, node_interval: 5s}
  overlay: {interface: cni0, interval: 5s, timeout: 3s, answer_timeout: 500ms}
  pods: {kubeconfig: %[3]q, node_name: %[4]s}
  service: {kubeconfig: %[3]q, interval: 5s, timeout: 4s}
`, n.Containerd.Socket, n.HealthURL, cluster.APIServer.Kubeconfig, n.Name, dnsConfig(cluster)),
	})
}

// dnsConfig makes agents query the DNS server of the cluster instead of the name servers of this
// machine. The server knows no outside names, so a name of the cluster takes their place.
func dnsConfig(cluster *real.Cluster) string {
	return fmt.Sprintf("{kubeconfig: %[1]q, resolvers: [%[2]q], cluster_dns: [%[2]q], outside_name: kubernetes.default.svc.cluster.local}",
		cluster.APIServer.Kubeconfig, cluster.DNS.Address)
}

// startControlPlaneAgent starts an agent on this machine, where the control plane runs.
func startControlPlaneAgent(t *testing.T, cluster *real.Cluster, join ...string) *real.Agent {
	t.Helper()
	etcd := cluster.Etcd.Members[0]
	return real.NeedAgent(t, real.AgentOptions{
		Name:      "control-plane",
		Address:   cluster.Address(),
		Join:      join,
		ExtraArgs: []string{"--mesh.insecure"},
		Checks: []string{
			"apiserver", "certificates", "clock", "controller-manager", "disk", "dns", "etcd", "host-network", "link", "mesh", "mtu",
			"cluster", "scheduler", "smoke", "system",
		},
		Config: fmt.Sprintf(`
checks:
  apiserver: {kubeconfig: %[1]q}
  certificates: {paths: [%[2]q]}
  cluster: {kubeconfig: %[1]q}
  controller-manager: {endpoints: [%[3]q], kubeconfig: %[1]q}
  disk: {paths: [%[5]q]}
  dns: %[7]s
  etcd: {endpoints: [%[6]q]}
  mesh: {kubeconfig: %[1]q}
  scheduler: {endpoints: [%[4]q], kubeconfig: %[1]q}
  smoke: {enabled: true, kubeconfig: %[1]q, interval: 4m, deadline: 150s, patience: 50s, max_latency: 30s, steps: {dns: false}}
`,
			cluster.APIServer.Kubeconfig,
			filepath.Dir(cluster.APIServer.CAFile),
			cluster.ControllerManagers[0].URL,
			cluster.Schedulers[0].URL,
			etcd.DataDir,
			etcd.ClientURL,
			dnsConfig(cluster),
		),
	})
}
