package collectors

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/config"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/collectors/pods/podstart"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// startPodsCheck starts the check pods with the runtime and the pod logs of the node.
func (n *nodeTest) startPodsCheck(t *testing.T, kubeconfig string) *checktest.Checker {
	env := checktest.Node(t, map[string]string{
		"/grapevine.yml": fmt.Sprintf("checks: {pods: {kubeconfig: %q, node_name: %s, start_timeout: 2s, interval: 1m, timeout: 40s}}", kubeconfig, n.Name),
	})
	configuration, err := config.Load(env.Files.Path("/grapevine.yml"), Checks)
	try.Must(t, err)
	env.Files.Root = fmt.Sprintf("/proc/%d/root", n.Pid())
	try.Must(t, os.MkdirAll(env.Files.Path("/var/lib/kubelet"), 0o700))
	try.Must(t, os.WriteFile(env.Files.Path("/var/lib/kubelet/config.yaml"), []byte("containerRuntimeEndpoint: unix://"+n.Containerd.Socket), 0o600))
	return checktest.Start(t, configuration.Settings["pods"], env)
}

// podStarts has a network plugin whose program is missing, beside a pod whose Secret is missing.
func (n *nodeTest) podStarts(t *testing.T) {
	withEvents := n.startPodsCheck(t, n.APIServer.Kubeconfig)
	asKubelet := n.startPodsCheck(t, n.Kubeconfig)
	broken := filepath.Join(n.Containerd.CNIDir, "00-broken.conflist")
	try.Must(t, os.WriteFile(broken, []byte(`{"cniVersion": "0.4.0", "name": "old", "plugins": [{"type": "removed"}]}`), 0o600))
	const pod = "{apiVersion: v1, kind: Pod, metadata: {name: %s, namespace: default}, spec: {automountServiceAccountToken: false, " +
		"volumes: [{name: v, %s}], containers: [{name: main, image: %q, volumeMounts: [{name: v, mountPath: /v}]}]}}"
	n.kubectl(t, fmt.Sprintf(pod, "no-secret", "secret: {secretName: none}", real.PauseImage), "apply", "-f", "-")
	n.kubectl(t, fmt.Sprintf(pod, "web", "secret: {secretName: none, optional: true}", real.PauseImage), "apply", "-f", "-")

	withEvents.Await(t, podstart.Subject, health.Critical, "get no network", `failed to find plugin "removed"`, "(pod default/web)")
	asKubelet.Await(t, podstart.Subject, health.Critical, "get no sandbox", "(pod default/web)").Has(1, "blocked", "pod-start")
	try.Must(t, os.Remove(broken))
	withEvents.Await(t, podstart.Subject, health.OK)
	asKubelet.Await(t, podstart.Subject, health.OK)
}
