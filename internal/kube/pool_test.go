package kube

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-kit/log"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/grapevine-mesh/grapevine/internal/network/probe"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

const kubeletKubeconfig = "etc/kubernetes/kubelet.conf"

// testNode has a kubelet whose token is "node", and an API server that answers with the token that it has seen.
type testNode struct {
	t      *testing.T
	server *httptest.Server
	files  nodefiles.Files
	pool   Pool

	mu     sync.Mutex
	codes  map[string]int  // by token; the default is 200
	isDead map[string]bool // by the address of each connection that has had a request
}

func newTestNode(t *testing.T) *testNode {
	hideUserCredentials(t)
	n := &testNode{t: t, files: nodefiles.Files{Root: t.TempDir()}, codes: map[string]int{}, isDead: map[string]bool{}}
	n.server = startTLSServer(t, n.serve)
	t.Cleanup(n.pool.Close)
	n.setUser("token: node")
	return n
}

func (n *testNode) serve(w http.ResponseWriter, r *http.Request) {
	token := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
	n.mu.Lock()
	code := cmp.Or(n.codes[token], http.StatusOK)
	isDead := n.isDead[r.RemoteAddr]
	n.isDead[r.RemoteAddr] = isDead
	n.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	switch {
	case code != http.StatusOK:
		w.WriteHeader(code)
		fmt.Fprintf(w, `{"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": %d, "message": "not for %s"}`, code, token)
	case r.URL.Query().Has("sendInitialEvents"):
		w.WriteHeader(http.StatusUnprocessableEntity)
	case isDead, r.URL.Query().Has("watch"):
		<-r.Context().Done()
	case r.URL.Path == "/api/v1/pods":
		fmt.Fprintf(w, `{"kind": "PodList", "apiVersion": "v1", "items": [{"metadata": {"name": %q}}]}`, token)
	default:
		fmt.Fprintf(w, `{"metadata": {"name": %q}}`, token)
	}
}

func (n *testNode) setUser(user string) {
	writeFile(n.t, n.files.Path(kubeletKubeconfig), formatKubeconfig(n.server.URL, user))
}

func (n *testNode) setCode(token string, code int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.codes[token] = code
}

// addServiceAccount gives the token "account". The Service of the API server does not work.
func (n *testNode) addServiceAccount(err error) {
	n.t.Setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
	n.t.Cleanup(func() { readServiceAccount = rest.InClusterConfig })
	broken := startTLSServer(n.t, http.NotFound)
	readServiceAccount = func() (*rest.Config, error) {
		return &rest.Config{Host: broken.URL, BearerToken: "account", TLSClientConfig: rest.TLSClientConfig{Insecure: true}}, err
	}
}

func (n *testNode) client(o Options) *Client {
	n.t.Helper()
	o.Files = n.files
	o.Logger = log.NewNopLogger()
	o.Pool = &n.pool
	client, err := New(o)
	try.Must(n.t, err)
	return client
}

// userOf returns the token that the server has accepted, or the cause of the error.
func userOf(ctx context.Context, client *Client, method string) string {
	var object namedObject
	if err := client.Call(ctx, method, "/", nil, &object); err != nil {
		return Cause(err).Error()
	}
	return object.Metadata.Name
}

func (n *testNode) expect(want string, wantConnections int, clients ...*Client) {
	n.t.Helper()
	for _, client := range clients {
		if got := userOf(n.t.Context(), client, http.MethodGet); got != want {
			n.t.Errorf("got %q, want %q", got, want)
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.isDead) != wantConnections {
		n.t.Errorf("%d connections were opened, want %d", len(n.isDead), wantConnections)
	}
}

// sendAtOnce needs count connections: a response that is not read yet holds one.
func (n *testNode) sendAtOnce(client *Client, count int) {
	if count == 0 {
		return
	}
	response, err := client.credentials.reusing.Get(n.server.URL)
	try.Must(n.t, err)
	defer response.Body.Close()
	n.sendAtOnce(client, count-1)
	_, err = io.Copy(io.Discard, response.Body)
	try.Must(n.t, err)
}

func checkFilesNow(clients ...*Client) {
	for _, client := range clients {
		client.credentials.nextFileCheck = time.Time{}
	}
}

func TestSameCredentialsShareAConnection(t *testing.T) {
	n := newTestNode(t)
	usual, ofNode := n.client(Options{}), n.client(Options{Node: true})
	n.expect("node", 1, usual, ofNode, n.client(Options{Admin: true}))

	writeFile(t, n.files.Path("etc/kubernetes/admin.conf"), formatKubeconfig(n.server.URL, "token: admin"))
	n.expect("admin", 2, n.client(Options{Admin: true}))
	n.expect("node", 2, usual, ofNode)
	n.expect("node", 3, n.client(Options{ServerName: LocalServerName}))
	n.expect("the server could not find the requested resource", 3, n.client(Options{Server: startTLSServer(t, http.NotFound).URL}))

	n.setUser("token: renewed")
	n.expect("renewed", 4, n.client(Options{}))
	checkFilesNow(usual, ofNode)
	n.expect("renewed", 4, usual, ofNode)

	try.Must(t, usual.Ping(t.Context()))
	try.Must(t, usual.Ping(t.Context()))
	n.expect("renewed", 6, usual)
}

func TestLoginIsShared(t *testing.T) {
	n := newTestNode(t)
	logins := filepath.Join(t.TempDir(), "logins")
	n.setUser(loginProgram(`printf x >>` + logins + `; echo "{\"status\": {\"token\": \"$(cat ` + logins + `)\"}}"`))
	first, second := n.client(Options{}), n.client(Options{Node: true})
	n.expect("x", 1, first, second)

	first.credentials.expires = time.Now().Add(-time.Second)
	n.expect("xx", 2, first, second)

	n.setCode("xx", http.StatusUnauthorized)
	n.expect("not for xx", 2, first)
	checkFilesNow(second)
	n.expect("xxx", 3, first, second)
}

// Two clients have logged in at the same time.
func TestPoolKeepsTheFirstLogin(t *testing.T) {
	var pool Pool
	first := &httpClient{transport: &http.Transport{}}
	pool.add(poolKey{}, first)
	if pool.add(poolKey{}, &httpClient{}) != first || first.isOutdated.Load() {
		t.Error("the second one has replaced it")
	}
	if pool.add(poolKey{}, &httpClient{fingerprint: "changed"}) == first || !first.isOutdated.Load() {
		t.Error("it stays in use after its files have changed")
	}
}

func TestCloseIncludesTheServiceAccount(t *testing.T) {
	n := newTestNode(t)
	n.addServiceAccount(nil)
	n.setCode("node", http.StatusForbidden)
	client := n.client(Options{})
	client.Close()
	n.expect("account", 2, client)
	client.Close()
	n.expect("account", 4, client)
}

func TestRejectedCredentialsAreTriedAgain(t *testing.T) {
	n := newTestNode(t)
	n.addServiceAccount(nil)
	client := n.client(Options{Server: n.server.URL})
	n.setCode("node", http.StatusUnauthorized)
	n.expect("account", 2, client)
	n.setCode("node", http.StatusOK)
	n.expect("account", 2, client)
	client.credentials.fallbackEnd = client.credentials.fallbackEnd.Add(-2 * fallbackTime)
	n.expect("node", 3, client)
}

func TestKubeletKeepsFewConnections(t *testing.T) {
	n := newTestNode(t)
	client := n.client(Options{})
	n.expect("node", 1, client)
	n.sendAtOnce(client, 5)
	n.sendAtOnce(client, 5)
	n.expect("node", 10-maxIdleOfKubelet, client)
}

func TestDeadConnectionsFailOneRequest(t *testing.T) {
	n := newTestNode(t)
	first, second := n.client(Options{}), n.client(Options{Node: true})
	n.expect("node", 1, first)
	n.sendAtOnce(first, 2)
	n.expect("node", 2, second)

	n.mu.Lock()
	for address := range n.isDead {
		n.isDead[address] = true
	}
	n.mu.Unlock()
	short, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if err := first.Get(short, "/", nil); !probe.TimedOut(err) {
		t.Fatal(err)
	}
	long, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	try.Must(t, second.Get(long, "/", nil))
}

func TestServiceAccountReadsWhatTheKubeletMayNot(t *testing.T) {
	for name, c := range map[string]struct {
		method       string
		accountCode  int
		accountErr   error
		lacksAccount bool
		isConfigured bool
		want         string
	}{
		"a read":                  {want: "account"},
		"the object is missing":   {accountCode: http.StatusNotFound, want: "not for account"},
		"a write":                 {method: http.MethodPatch, want: "not for node"},
		"no service account":      {lacksAccount: true, want: "not for node"},
		"a configured kubeconfig": {isConfigured: true, want: "not for node"},
		"it may not either":       {accountCode: http.StatusForbidden, want: "not for node"},
		"its token is rejected":   {accountCode: http.StatusUnauthorized, want: "not for node"},
		"its token is missing":    {accountErr: os.ErrNotExist, want: "not for node"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newTestNode(t)
			if !c.lacksAccount {
				n.addServiceAccount(c.accountErr)
			}
			var options Options
			if c.isConfigured {
				options.Kubeconfig = n.files.Path(kubeletKubeconfig)
			}
			client := n.client(options)
			n.setCode("node", http.StatusForbidden)
			n.setCode("account", c.accountCode)
			if got := userOf(t.Context(), client, cmp.Or(c.method, http.MethodGet)); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
			n.setCode("node", http.StatusOK)
			if got := userOf(t.Context(), client, http.MethodGet); got != "node" {
				t.Errorf("what the kubelet may read has gone with %q", got)
			}
		})
	}
}

func TestServiceAccountUsesTheServerOfTheKubelet(t *testing.T) {
	n := newTestNode(t)
	n.addServiceAccount(nil)
	n.setCode("node", http.StatusForbidden)
	n.expect("account", 2, n.client(Options{}), n.client(Options{ServiceAccount: true}))

	// A client that only falls back to the service account does not know that the kubelet's server works.
	n.setUser(loginProgram("exit 1"))
	n.expect("the server could not find the requested resource", 2, n.client(Options{}))
}

func TestServiceAccountWatchesWhatTheKubeletMayNot(t *testing.T) {
	for name, c := range map[string]struct {
		code       int
		hasAccount bool
		want       string // the name of the pod, or the end of the error
	}{
		"allowed":            {http.StatusOK, true, "node"},
		"denied":             {http.StatusForbidden, true, "account"},
		"no service account": {http.StatusForbidden, false, "did not list pods: not for node"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newTestNode(t)
			if c.hasAccount {
				n.addServiceAccount(nil)
			}
			n.setCode("node", c.code)
			watch := n.client(Options{}).WatchPods("", func(pod *corev1.Pod) *corev1.Pod { return pod })
			defer watch.Close()
			try.Until(t, "the watch has "+c.want, func(ctx context.Context) error {
				ctx, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
				defer cancel()
				pods, _, err := watch.List(ctx)
				hasPod := len(pods) == 1 && pods[0].Name == c.want
				isDenied := apierrors.IsForbidden(err) && strings.HasSuffix(err.Error(), c.want)
				if hasPod || isDenied {
					return nil
				}
				return fmt.Errorf("pods %v: %w", pods, err)
			})
		})
	}
}

// The Node authorizer denies a kubelet events, the objects of other nodes, and EndpointSlices.
func TestKubeletAtARealAPIServer(t *testing.T) {
	server := real.NeedAPIServer(t, real.APIServerOptions{ExtraArgs: []string{"--enable-admission-plugins=NodeRestriction"}})
	kubeconfig, err := server.KubeconfigFor("system:node:n1", "system:nodes")
	try.Must(t, err)
	n := newTestNode(t)
	config, err := clientcmd.LoadFromFile(kubeconfig)
	try.Must(t, err)
	try.Must(t, clientcmdapi.FlattenConfig(config))
	try.Must(t, clientcmd.WriteToFile(*config, n.files.Path(kubeletKubeconfig)))
	alone := n.client(Options{})
	try.Must(t, alone.Ping(t.Context()))

	n.addServiceAccount(nil)
	readServiceAccount = func() (*rest.Config, error) { return clientcmd.BuildConfigFromFlags("", server.Kubeconfig) }
	inPod := n.client(Options{})
	other := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n2"}}
	try.Must(t, n.client(Options{ServiceAccount: true}).Call(t.Context(), http.MethodPost, "/api/v1/nodes", other, nil))
	for _, path := range []string{"/api/v1/namespaces/default/events", "/api/v1/nodes/n2", "/api/v1/pods", "/apis/discovery.k8s.io/v1/endpointslices"} {
		if err := alone.Get(t.Context(), path, nil); !apierrors.IsForbidden(err) {
			t.Errorf("%s without a service account: %v", path, err)
		}
		try.Must(t, inPod.Get(t.Context(), path, nil))
	}
	patch := StrategicMergePatch{RawMessage: []byte("{}")}
	if err := inPod.Call(t.Context(), http.MethodPatch, "/api/v1/nodes/n2/status", patch, nil); !apierrors.IsForbidden(err) {
		t.Errorf("changing another Node: %v", err)
	}
	if _, err := inPod.Node(t.Context(), "n3"); !apierrors.IsNotFound(err) {
		t.Errorf("a missing Node: %v", err)
	}
}
