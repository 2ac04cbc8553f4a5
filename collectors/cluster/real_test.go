package cluster

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"k8s.io/client-go/util/keyutil"

	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// realCluster is a control plane without kubelets, in which the agent has a token with the role of the chart.
type realCluster struct {
	*real.ControlPlane
	kubeconfig string
	keyFile    string // of service accounts
}

func TestRealControlPlane(t *testing.T) {
	c := &realCluster{keyFile: t.TempDir() + "/sa.key"}
	writeKey(t, c.keyFile)
	try.Must(t, os.Link(c.keyFile, c.keyFile+".pub"))
	c.ControlPlane = real.NeedControlPlane(t, real.ControlPlaneOptions{
		LeaseDuration: 10 * time.Minute,
		APIServerArgs: []string{"--service-account-signing-key-file=" + c.keyFile, "--service-account-key-file=" + c.keyFile + ".pub", "--request-timeout=10m"},
	})
	chart, err := os.ReadFile("../../deploy/helm/grapevine/templates/agent.yaml")
	try.Must(t, err)
	rules := regexp.MustCompile(`(?s)\nrules:\n(.*?)\{\{`).FindSubmatch(chart)[1]
	c.apply(t, "apiVersion: rbac.authorization.k8s.io/v1\nkind: ClusterRole\nmetadata: {name: agent}\nrules:\n"+string(rules))
	c.kubeconfig = c.newAccount(t, "agent")

	t.Run("objects", c.testObjects)
	t.Run("rights", c.testRights)
	t.Run("webhook", c.testWebhook)
	t.Run("flood", c.testFlood)
	t.Run("tokens", c.testTokens)
}

func writeKey(t *testing.T, path string) {
	key, err := keyutil.MakeEllipticPrivateKeyPEM()
	try.Must(t, err)
	try.Must(t, os.RemoveAll(path))
	try.Must(t, os.WriteFile(path, key, 0o600))
}

func (c *realCluster) kubectl(t *testing.T, command string) string {
	t.Helper()
	output, err := c.Kubectl(t.Context(), "", strings.Fields(command)...)
	try.Must(t, err)
	return strings.TrimSpace(output)
}

func (c *realCluster) apply(t *testing.T, object string) {
	t.Helper()
	_, err := c.Kubectl(t.Context(), object, "apply", "--server-side", "--validate=false", "-f", "-")
	try.Must(t, err)
}

func (c *realCluster) newAccount(t *testing.T, name string) (kubeconfig string) {
	c.kubectl(t, "create serviceaccount "+name)
	c.kubectl(t, "create clusterrolebinding "+name+" --clusterrole=agent --serviceaccount=default:"+name)
	return writeKubeconfig(t, c.APIServer.URL, c.kubectl(t, "create token "+name))
}

func (a *agent) awaitFinding(t *testing.T, subject string, words ...string) {
	t.Helper()
	seen := a.Until(t, "a finding about "+subject, func(s checktest.Seen) bool {
		a.now = a.now.Add(20 * time.Second)
		return s.Is(subject, health.Critical, words...) || s.Is(subject, health.Warning, words...)
	})
	t.Log(seen.Verdict(subject).Reason)
}

func (c *realCluster) testObjects(t *testing.T) {
	a := startAgent(t, emptyNode(t), c.kubeconfig, time.Now().Add(nodeStartTime))
	a.Healthy(t)
	c.apply(t, `{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}, "spec": {"taints": [{"key": "repair", "effect": "NoSchedule"}]}}`)
	c.kubectl(t, "create deployment web --image=web")
	c.apply(t, `{"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": {"name": "v1.example.org"},
		"spec": {"group": "example.org", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1, "service": {"namespace": "default", "name": "gone"}}}`)
	c.kubectl(t, "-n kube-system create quota none --hard=pods=0")
	c.kubectl(t, "-n kube-system wait quota/none --for=jsonpath={.status.hard} --timeout=5m")
	c.kubectl(t, "-n kube-system create deployment coredns --image=dns")
	a.awaitFinding(t, "scheduling", "repair:NoSchedule", "untolerated taint")
	a.awaitFinding(t, "v1.example.org", "ServiceNotFound")
	a.awaitFinding(t, "kube-system/coredns", "created: exceeded quota")
	c.kubectl(t, "taint node n1 repair-")
	c.kubectl(t, "-n kube-system delete apiservice/v1.example.org deployment/coredns")
	a.Healthy(t)
}

// The role of the chart may not review the access of others. The kubelet's credentials may.
func (c *realCluster) testRights(t *testing.T) {
	kubeconfig, err := c.APIServer.KubeconfigFor("system:node:n1", "system:nodes")
	try.Must(t, err)
	config, err := clientcmd.LoadFromFile(kubeconfig)
	try.Must(t, err)
	try.Must(t, clientcmdapi.FlattenConfig(config)) // the node of the test does not have the files that it names
	credentials, err := clientcmd.Write(*config)
	try.Must(t, err)
	a := startAgent(t, checktest.Node(t, map[string]string{"/etc/kubernetes/kubelet.conf": string(credentials)}), c.kubeconfig, time.Now())
	c.kubectl(t, "-n kube-system delete --ignore-not-found quota/none")
	c.kubectl(t, "-n kube-system create deployment coredns --image=dns")
	c.kubectl(t, "create clusterrole dns --verb=list --resource=services,namespaces")
	c.kubectl(t, "create clusterrolebinding dns --clusterrole=dns --serviceaccount=kube-system:default")
	const subject = "account kube-system/coredns"
	a.awaitFinding(t, subject, "default may not list endpointslices, so")
	c.kubectl(t, "create clusterrolebinding slices --clusterrole=agent --group=system:serviceaccounts:kube-system")
	a.Until(t, "the end of the finding", func(s checktest.Seen) bool {
		a.now = a.now.Add(20 * time.Second)
		return !s.Is(subject, health.Critical)
	})
	c.kubectl(t, "-n kube-system delete deployment/coredns")
}

func (c *realCluster) testWebhook(t *testing.T) {
	backend := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var review struct{ Request struct{ UID string } }
		_ = json.NewDecoder(r.Body).Decode(&review)
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": {"uid": %q, "allowed": false}}`, review.Request.UID)
	}))
	defer backend.Close()
	callUntil := func(words string) {
		for range 100 {
			_, err := c.Kubectl(t.Context(), "", "create", "secret", "generic", "test", "--dry-run=server")
			if err != nil && strings.Contains(err.Error(), words) {
				return
			}
		}
		t.Fatalf("no call has failed with %q", words)
	}
	wrongCA, err := os.ReadFile(c.APIServer.CAFile)
	try.Must(t, err)
	a := startAgent(t, emptyNode(t), c.kubeconfig, time.Now())
	c.apply(t, webhookJSON(backend.URL, wrongCA))
	callUntil("failed calling")
	a.awaitFinding(t, hookName, "unknown authority", "secrets", "validatingwebhookconfiguration/policy")
	c.apply(t, webhookJSON(backend.URL, certificateOf(backend)))
	expectQuiet(t, a.runs(t, 1))
	for range 2 {
		callUntil("denied the request")
		a.now = a.now.Add(metricsInterval)
		expectQuiet(t, a.runs(t, 1))
	}
}

func (c *realCluster) testFlood(t *testing.T) {
	a := startAgent(t, emptyNode(t), c.kubeconfig, time.Now())
	c.apply(t, `{"apiVersion": "v1", "kind": "Event", "metadata": {"name": "large"}, "message": "`+strings.Repeat("x", 900_000)+`"}`)
	c.newAccount(t, "bot")
	token := c.kubectl(t, "create token bot")
	// The client reads no response. So its requests last until the API server ends them, however fast this machine is.
	transport := &http.Transport{
		TLSClientConfig:    &tls.Config{InsecureSkipVerify: true},
		DisableCompression: true,
		ForceAttemptHTTP2:  true,
		HTTP2:              &http.HTTP2Config{MaxReceiveBufferPerStream: 64 << 10},
	}
	for range floodLists + 2 {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, c.APIServer.URL+"/api/v1/events", nil)
		try.Must(t, err)
		request.Header.Set("Authorization", "Bearer "+token)
		response, err := transport.RoundTrip(request)
		try.Must(t, err)
		t.Cleanup(func() { _ = response.Body.Close() })
	}
	a.awaitFinding(t, "system:serviceaccount:default:bot", "floods", "list events")
}

// testTokens replaces only the key that verifies. So the agent's token is refused, and so is each new one.
func (c *realCluster) testTokens(t *testing.T) {
	kubelet, err := c.APIServer.KubeconfigFor("system:node:n1", "system:nodes")
	try.Must(t, err)
	config, err := c.Kubectl(t.Context(), "", "--kubeconfig="+kubelet, "config", "view", "--flatten")
	try.Must(t, err)
	env := serverNode(t, "--service-account-signing-key-file=/sa.key")
	try.Must(t, os.WriteFile(env.Files.Path("/etc/kubernetes/kubelet.conf"), []byte(config), 0o600))
	try.Must(t, os.Link(c.keyFile, env.Files.Path("/sa.key")))
	withToken := startAgent(t, env, c.kubeconfig, time.Now())
	withToken.runs(t, 1).Expect("tokens", health.OK)

	removed := startAgent(t, env, c.newAccount(t, "removed"), time.Now())
	c.kubectl(t, "delete serviceaccount removed")
	removed.Await(t, "authentication", health.Unknown, "own token")

	try.Must(t, c.APIServer.Kill())
	writeKey(t, c.keyFile+".pub")
	try.Must(t, c.APIServer.Start(t.Context()))
	withToken.awaitFinding(t, "tokens", "invalid bearer token", "may have changed")
	admin := startAgent(t, env, c.APIServer.Kubeconfig, time.Now())
	admin.awaitFinding(t, "tokens", "/sa.key matches no")

	// The file is corrected, and the API server is not restarted.
	try.Must(t, os.Rename(c.keyFile+".pub", env.Files.Path("/sa.key")))
	admin.awaitFinding(t, "tokens", "still signs")
}
