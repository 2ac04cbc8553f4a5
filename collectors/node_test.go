package collectors

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/config"
	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/collectors/service"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestMain(m *testing.M) { checktest.Main(m, service.Check) }

// nodeTest is the node of a real cluster, in which one thing breaks after the other.
type nodeTest struct {
	*real.Cluster
	*real.Node
	settings map[string]check.Settings
}

func (n *nodeTest) kubectl(t *testing.T, stdin string, args ...string) {
	t.Helper()
	_, err := n.Kubectl(t.Context(), stdin, args...)
	try.Must(t, err)
}

// clusterAddress is that of the API's Service.
const clusterAddress = "10.0.0.1:443"

// TestNode has the checks that need a cluster: pods, service, kubelet and apiserver.
func TestNode(t *testing.T) {
	cluster := real.NeedCluster(t, real.ClusterOptions{Nodes: 1})
	node := cluster.Nodes[0]
	file := filepath.Join(t.TempDir(), "grapevine.yml")
	try.Must(t, os.WriteFile(file, fmt.Appendf(nil, `
checks:
  apiserver: {kubeconfig: %[2]q, thresholds: {get_latency: {warning: 0s, critical: 0s}}}
  kubelet: {kubeconfig: %[2]q, node_name: %[3]s, health_url: %[4]q, interval: 5s, node_interval: 1s, thresholds: {lease_age: {warning: 0.35, critical: 0.5}}}
  pods: {kubeconfig: %[2]q, node_name: %[3]s, thresholds: {not_ready: {warning: 2s, critical: 4s}}}
  service: {kubeconfig: %[1]q, node_ports: ["%[5]s:30443"], thresholds: {connect: {warning: 0s, critical: 0s}}}
`, cluster.APIServer.Kubeconfig, node.Kubeconfig, node.Name, node.HealthURL, node.IP), 0o600))
	configuration, err := config.Load(file, Checks)
	try.Must(t, err)
	settings := configuration.Settings
	n := &nodeTest{cluster, node, settings}
	start := func(name string) *checktest.Checker { return checktest.Start(t, settings[name], checktest.Env()) }
	pods, kubelet, api := start("pods"), start("kubelet"), start("apiserver")
	services := &checktest.Remote{Node: node.Name, Settings: settings["service"]}
	services.Start(t, func(path string, args ...string) *exec.Cmd {
		return exec.Command("nsenter", append([]string{"--target=" + strconv.Itoa(node.Pid()), "--net", "--", path}, args...)...)
	})

	t.Run("pod starts", n.podStarts)
	t.Run("pods", func(t *testing.T) { n.pods(t, pods) })
	t.Run("service", func(t *testing.T) { n.service(t, services) })
	t.Run("removal taint", n.removalTaint)
	t.Run("kubelet", func(t *testing.T) { n.kubelet(t, kubelet) })
	t.Run("apiserver", func(t *testing.T) { n.apiserver(t, api) })

	// The API server is down now.
	pods.Run(t).Expect("kube-system/slow", health.Warning) // what is known is believed for a while
	pods.Now = func() time.Time { return time.Now().Add(5 * time.Minute) }
	pods.Await(t, "system pods", health.Unknown, "the API server last answered ", "connection refused")
	v := services.Run(t).Expect(clusterAddress, health.Unknown, "neither can the API server itself")
	if len(v.Findings) != 1 || v.Findings[0].Blamed[0].String() != "apiserver" {
		t.Errorf("findings %+v", v.Findings)
	}
	got := kubelet.Run(t)
	got.Expect("node", health.Unknown, "the API server does not answer")
	got.Has(0, "kubelet_condition", "Ready")
}

// pods crash, cannot start, or are not ready.
func (n *nodeTest) pods(t *testing.T, c *checktest.Checker) {
	c.Healthy(t).Expect("system pods", health.OK)
	var manifest strings.Builder
	for _, pod := range [][3]string{
		{"kube-system", "proxy", ""},
		{"kube-system", "coredns", `, args: ["exit", "7"]`},
		{"kube-system", "network", `, image: "example.org/none:1"`},
		{"kube-system", "slow", `, readinessProbe: {tcpSocket: {port: 1}, periodSeconds: 1}`},
		{"default", "app", `, args: ["exit", "1"]`},
	} {
		image := fmt.Sprintf(", image: %q", real.PauseImage)
		if strings.Contains(pod[2], "image:") {
			image = ""
		}
		fmt.Fprintf(&manifest, "{apiVersion: v1, kind: Pod, metadata: {name: %s, namespace: %s}, spec: {terminationGracePeriodSeconds: 0, "+
			"automountServiceAccountToken: false, containers: [{name: main, imagePullPolicy: Never%s%s}]}}\n---\n", pod[1], pod[0], image, pod[2])
	}
	n.kubectl(t, manifest.String(), "apply", "-f", "-")
	for subject, words := range map[string]string{ // a container that crashes runs in between, for a moment
		"kube-system/coredns": "crashes repeatedly: container main",
		"kube-system/network": "cannot pull an image: container main, ErrImageNeverPull",
		"kube-system/slow":    "has not been ready for",
	} {
		status := health.Warning
		if subject == "kube-system/coredns" { // the cluster needs only this one
			status = health.Critical
		}
		got := c.Until(t, subject+" "+words, func(s checktest.Seen) bool { // a slow machine needs a while to start the healthy pod, too
			return s.Is(subject, status, words) && s.Verdict("kube-system/proxy").Reason == ""
		})
		if got.Verdict("default/app").Subject != "" {
			t.Errorf("verdicts %+v", got.Verdicts)
		}
	}
}

// service breaks the rules of kube-proxy.
func (n *nodeTest) service(t *testing.T, r *checktest.Remote) {
	host, port, err := net.SplitHostPort(strings.TrimPrefix(n.APIServer.URL, "https://"))
	try.Must(t, err)
	n.kubectl(t, fmt.Sprintf(`
{apiVersion: v1, kind: Service, metadata: {name: way-in, namespace: default}, spec: {type: NodePort, ports: [{port: 443, targetPort: %[2]s, nodePort: 30443}]}}
---
{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: way-in-1, namespace: default, labels: {kubernetes.io/service-name: way-in}},
 addressType: IPv4, ports: [{port: %[2]s}], endpoints: [{addresses: ["%[1]s"]}]}
`, host, port), "apply", "-f", "-")
	nodePort := n.IP + ":30443"
	got := r.Healthy(t) // kube-proxy needs a moment to write the rules of the node port
	for _, subject := range []string{clusterAddress, nodePort, "kube-proxy"} {
		got.Expect(subject, health.OK)
	}
	got.Has(1, "service_up", clusterAddress)

	try.Must(t, n.Proxy.Pause()) // so that it does not write its rules again
	_, err = n.Run(t.Context(), "nft", "delete", "table", "ip", "kube-proxy")
	try.Must(t, err)
	got = r.Await(t, clusterAddress, health.Critical, "cannot be reached from this node: ", "though the API server itself", "kube-proxy")
	if v := got.Verdict(clusterAddress); len(v.Findings) != 1 || len(v.Findings[0].RuledOut) != 1 {
		t.Errorf("findings %+v", v.Findings)
	}
	got.Expect(nodePort, health.Critical, "cannot be reached")
	got.Expect("kube-proxy", health.Critical, "does not answer")
	got.Has(0, "service_up", clusterAddress)
	got.Has(0, "service_proxy_up")
}

// removalTaint is noticed with the rights of the kubelet, long before the Node would be read again.
func (n *nodeTest) removalTaint(t *testing.T) {
	const taint = "ToBeDeletedByClusterAutoscaler=1:NoSchedule"
	var runsAsked atomic.Int32
	env := checktest.Env()
	env.RunNow = func() { runsAsked.Add(1) }
	c := checktest.Start(t, n.settings["kubelet"], env)
	now := time.Now()
	c.Now = func() time.Time { return now } // node_interval never passes
	c.Await(t, "node", health.OK)

	n.kubectl(t, "", "taint", "node", n.Name, taint)
	defer n.kubectl(t, "", "taint", "node", n.Name, taint+"-")
	c.Until(t, "a run is asked for, and sees the taint", func(s checktest.Seen) bool {
		return runsAsked.Load() == 1 && slices.Equal(s.States, []check.State{check.Cordoned})
	})
}

// kubelet follows a kubelet that is cordoned, hangs, and has no container runtime.
func (n *nodeTest) kubelet(t *testing.T, c *checktest.Checker) {
	got := c.Healthy(t)
	for _, subject := range []string{"healthz", "lease", "node"} {
		got.Expect(subject, health.OK)
	}
	got.Has(1, "kubelet_up")
	got.Has(1, "kubelet_condition", "Ready")
	n.kubectl(t, "", "cordon", n.Name)
	c.Until(t, "the cordon is seen", func(s checktest.Seen) bool { return slices.Equal(s.States, []check.State{check.Cordoned}) })

	try.Must(t, n.Kubelet.Pause())
	c.Await(t, "lease", health.Critical).Expect("healthz", health.Critical, "does not answer: no answer within")
	try.Must(t, n.Kubelet.Resume())
	c.Healthy(t)

	try.Must(t, n.Containerd.Kill())
	got = c.Await(t, "node", health.Critical, "has not been ready since", "KubeletNotReady")
	if f := got.Verdict("node").Findings[0]; f.Fault != "lease" || !slices.Equal(f.Blamed, []fault.Suspect{{Fault: fault.CRI}}) {
		t.Errorf("finding %+v", f)
	}
}

// apiserver has an API server whose certificate expires, whose etcd hangs, and that ends.
func (n *nodeTest) apiserver(t *testing.T, c *checktest.Checker) {
	host := strings.TrimPrefix(n.APIServer.URL, "https://")
	got := c.Healthy(t)
	got.Has(1, "apiserver_up", host)
	got.Has(1, "request_success", host, "get")
	c.Now = func() time.Time { return time.Now().AddDate(0, 1, -1) } // it is valid for a month
	c.Await(t, host, health.Warning, "has a certificate that expires in ")
	c.Now = time.Now

	try.Must(t, n.Etcd.Members[0].Pause())
	got = c.Until(t, "etcd is blamed", func(s checktest.Seen) bool {
		return slices.ContainsFunc(s.Verdict(host).Findings, func(f check.Finding) bool { return slices.Contains(f.Blamed, fault.Suspect{Fault: fault.Etcd}) })
	})
	got.Expect(host, health.Critical, "cannot reach etcd")
	try.Must(t, n.Etcd.Members[0].Resume())
	c.Healthy(t)
	try.Must(t, n.APIServer.Kill())
	got = c.Run(t)
	got.Expect(host, health.Critical, "does not answer: connection refused")
	got.Has(0, "apiserver_up", host)
}
