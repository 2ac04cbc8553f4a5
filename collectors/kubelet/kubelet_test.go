package kubelet

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	healthPath = "/healthz"
	leasePath  = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/pi-master"
	nodePath   = "/api/v1/nodes/pi-master"
)

// fakeServer is the kubelet and the API server in one. It returns 404 for a path without a response.
type fakeServer struct {
	url string
	env *check.Env // of the check that was started last

	mu        sync.Mutex
	responses map[string]string
	requests  []string // paths
}

func newFakeServer(t *testing.T, responses map[string]string) *fakeServer {
	f := &fakeServer{responses: responses}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.requests = append(f.requests, r.URL.Path)
		response, ok := f.responses[r.URL.Path]
		if !ok {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		_, _ = w.Write([]byte(response))
	}))
	t.Cleanup(server.Close)
	f.url = server.URL
	return f
}

func (f *fakeServer) respond(path, response string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.responses[path] = response
}

// takeRequests returns the sorted paths of the requests since the last call.
func (f *fakeServer) takeRequests() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	requests := f.requests
	f.requests = nil
	slices.Sort(requests)
	return requests
}

// start starts the check on a host whose name is in capital letters, with credentials that do not
// tell the name of the node.
func (f *fakeServer) start(t *testing.T, change func(*settings)) *checktest.Checker {
	t.Helper()
	env := checktest.Node(t, map[string]string{"/kubeconfig": "{apiVersion: v1, kind: Config, current-context: c, " +
		"contexts: [{name: c, context: {cluster: c}}], clusters: [{name: c, cluster: {server: '" + f.url + "'}}]}"})
	env.Node = "Pi-Master"
	f.env = env
	s := Check.Settings().(*settings)
	s.Timing = check.Every(time.Minute, 40*time.Second)
	s.HealthURL = check.URL(f.url)
	s.Kubeconfig = env.Files.Path("/kubeconfig")
	s.Thresholds.Latency = check.Latency{} // the machine may be slow
	if change != nil {
		change(s)
	}
	return checktest.Start(t, s, env)
}

func toJSON(t *testing.T, object any) string {
	t.Helper()
	text, err := json.Marshal(object)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestMissingObjects(t *testing.T) {
	server := newFakeServer(t, nil)
	got := server.start(t, nil).Run(t)
	got.Expect("node", health.Unknown, "node pi-master does not exist")
	got.Expect("lease", health.Unknown, "lease of node pi-master does not exist")
	got.Expect("healthz", health.Critical, "kubelet returned an error: /healthz, 404")
	got.Has(0, "kubelet_up")
	if want := (health.Facts{{Name: health.NodeResult, Subject: "kubelet", Value: "node"}}); !slices.Equal(got.Facts, want) {
		t.Errorf("the facts are %v, want %v", got.Facts, want)
	}
	if requests := server.takeRequests(); !slices.Equal(requests, []string{nodePath, leasePath, healthPath}) {
		t.Errorf("requests for %v", requests)
	}

	// With a configured name it is certain that the object is missing.
	got = server.start(t, func(s *settings) { s.NodeName = "pi-master" }).Run(t)
	got.Expect("node", health.Critical, "node pi-master does not exist")
	got.Expect("lease", health.Critical, "lease of node pi-master does not exist")
}

func TestHealth(t *testing.T) {
	for name, c := range map[string]struct {
		response string
		up       float64
		status   health.Status
		text     string
	}{
		"healthy":        {"[+]ping ok\n[+]syncloop ok\nhealthz check passed\n", 1, health.OK, ""},
		"a failed check": {"[+]ping ok\n[-]syncloop failed: reason withheld\n", 0, health.Critical, "kubelet fails its own checks: syncloop"},
		"another server": {"<html>", 0, health.Critical, "kubelet did not return a health report"},
	} {
		t.Run(name, func(t *testing.T) {
			server := newFakeServer(t, map[string]string{healthPath: c.response})
			got := server.start(t, nil).Run(t)
			got.Expect("healthz", c.status, c.text)
			got.Has(c.up, "kubelet_up")
		})
	}
	server := newFakeServer(t, map[string]string{healthPath: "[+]ping ok\n"})
	got := server.start(t, func(s *settings) { s.Thresholds.Latency.Warning = time.Nanosecond }).Run(t)
	got.Expect("healthz", health.Warning, "kubelet took ", " to answer /healthz")
}

func TestLease(t *testing.T) {
	const duration = 40 * time.Second
	c := &checker{settings: *Check.Settings().(*settings), env: checktest.Env()}
	for name, test := range map[string]struct {
		age, claimed time.Duration
		status       health.Status
		text         string
	}{
		"renewed":                       {0, duration, health.OK, ""},
		"below 60 % of its duration":    {duration*6/10 - 1, 0, health.OK, ""},
		"60 % of its duration":          {duration * 6 / 10, 0, health.Warning, "has not been renewed for 24 s: the kubelet renews it every 10 s"},
		"expired":                       {duration, 0, health.Critical, "has not been renewed for 40 s"},
		"expired by the other clock":    {0, duration + 1, health.Unknown, "seems to have expired: by the clock of the kubelet it was last renewed 40 s ago"},
		"expired by this clock as well": {duration, duration + 1, health.Critical, "has not been renewed for 40 s"},
	} {
		t.Run(name, func(t *testing.T) {
			got := checktest.Of(func(_ context.Context, r *check.Report) error {
				c.judgeLease(r.About("lease", "lease"), kube.LeaseState{Duration: duration, Age: test.age, AgeByHolderClock: test.claimed}, r.Now())
				return nil
			}, time.Minute).Run(t)
			if v := got.Expect("lease", test.status, test.text); len(v.Findings) > 1 {
				t.Errorf("%+v", v.Findings)
			}
		})
	}
}

func TestLeaseFromAPI(t *testing.T) {
	lease := coordinationv1.Lease{}
	lease.Spec.HolderIdentity = new("pi-master")
	lease.Spec.LeaseDurationSeconds = new(int32(40))
	lease.Spec.RenewTime = new(metav1.NowMicro())
	server := newFakeServer(t, map[string]string{leasePath: toJSON(t, lease)})
	got := server.start(t, nil).Run(t)
	got.Expect("lease", health.OK)
	if age, ok := got.Value("lease_age_seconds"); !ok || age > 30 {
		t.Errorf("age of the lease: %v (%v)", age, ok)
	}
}

// newNode returns a node that is ready and that was created at a time.
func newNode(created time.Time) *corev1.Node {
	node := &corev1.Node{}
	node.CreationTimestamp = metav1.NewTime(created)
	node.Status.Conditions = []corev1.NodeCondition{{
		Type:               corev1.NodeReady,
		Status:             corev1.ConditionTrue,
		LastTransitionTime: metav1.NewTime(created),
	}}
	return node
}

func TestConditions(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	longAgo := now.Add(-time.Hour)
	notReady := func(created time.Time, message string) *corev1.Node {
		node := newNode(created)
		node.Status.Conditions[0].Status = corev1.ConditionFalse
		node.Status.Conditions[0].Reason = "KubeletNotReady"
		node.Status.Conditions[0].Message = message
		return node
	}
	with := func(condition corev1.NodeConditionType, status corev1.ConditionStatus) *corev1.Node {
		node := newNode(longAgo)
		node.Status.Conditions = append(node.Status.Conditions, corev1.NodeCondition{
			Type: condition, Status: status, LastTransitionTime: metav1.NewTime(longAgo), Reason: "Reason", Message: "message",
		})
		return node
	}
	unknown := newNode(longAgo)
	unknown.Status.Conditions[0].Status = corev1.ConditionUnknown
	cordoned := newNode(longAgo)
	cordoned.Spec.Unschedulable = true
	restarted := newNode(longAgo)
	restarted.Status.Conditions[0].Message = "node is shutting down"

	for name, c := range map[string]struct {
		node   *corev1.Node
		status health.Status
		text   string
		blames string
		state  check.State // that excuses problems
	}{
		"ready":                        {node: newNode(longAgo)},
		"ready again after a shutdown": {node: restarted},
		"cordoned":                     {node: cordoned, state: check.Cordoned},
		"silent":                       {node: unknown, status: health.Critical, text: "has been unknown since 2026-03-01 11:00 UTC: the API server gets no updates from the kubelet"},
		"new":                          {node: &corev1.Node{}, status: health.Warning, text: "has not reported its status yet"},
		"not ready": {node: notReady(longAgo, "disk is gone"), status: health.Critical,
			text: "has not been ready since 2026-03-01 11:00 UTC: KubeletNotReady, disk is gone"},
		"container runtime is down": {node: notReady(longAgo, "container runtime is down"), status: health.Critical, blames: "cri"},
		"pods are not listed":       {node: notReady(longAgo, "PLEG is not healthy"), status: health.Critical, blames: "cri"},
		"shutting down":             {node: notReady(longAgo, "node is shutting down"), status: health.Critical, state: check.ShuttingDown},
		"no network plugin":         {node: notReady(now.Add(-joining), "NetworkPluginNotReady"), status: health.Critical, blames: "overlay"},
		"no network plugin yet":     {node: notReady(now.Add(-joining+1), "NetworkPluginNotReady"), status: health.Critical, blames: "overlay", state: check.Starting},
		"no routes":                 {node: with(corev1.NodeNetworkUnavailable, corev1.ConditionTrue), status: health.Critical, text: "has had no pod network since 2026-03-01 11:00 UTC: Reason, message", blames: "overlay"},
		"routes":                    {node: with(corev1.NodeNetworkUnavailable, corev1.ConditionFalse)},
		"full disk":                 {node: with(corev1.NodeDiskPressure, corev1.ConditionTrue), status: health.Warning, text: "has DiskPressure and evicts pods: since 2026-03-01 11:00 UTC, Reason, message", blames: "full-disk"},
		"short of memory":           {node: with(corev1.NodeMemoryPressure, corev1.ConditionTrue), status: health.Warning, text: "has MemoryPressure and evicts pods"},
		"short of process IDs":      {node: with(corev1.NodePIDPressure, corev1.ConditionTrue), status: health.Warning, text: "has PIDPressure and evicts pods"},
		"enough memory":             {node: with(corev1.NodeMemoryPressure, corev1.ConditionFalse)},
		"a condition of others":     {node: with("KernelDeadlock", corev1.ConditionTrue)},
	} {
		t.Run(name, func(t *testing.T) {
			run := checktest.Of(func(_ context.Context, r *check.Report) error {
				c := &checker{node: *c.node, env: checktest.Node(t, nil)}
				c.exportNode(r)
				c.judgeConditions(r.About("node", "node n1"))
				return nil
			}, time.Minute)
			run.Now = func() time.Time { return now }
			got := run.Run(t)
			v := got.Expect("node", c.status, c.text)
			blames := ""
			if len(v.Blames) > 0 {
				blames = v.Blames[0].String()
			}
			if blames != c.blames {
				t.Errorf("blames %q, want %q", blames, c.blames)
			}
			if state := append(got.States, "")[0]; state != c.state {
				t.Errorf("state %q, want %q", state, c.state)
			}
		})
	}
}

func TestFactsForMaintenance(t *testing.T) {
	added := metav1.Date(2025, 3, 1, 12, 0, 0, 0, time.UTC)
	cordon := corev1.Taint{Key: corev1.TaintNodeUnschedulable, TimeAdded: &added}
	for name, c := range map[string]struct {
		taints []corev1.Taint
		since  string
	}{
		"cordoned":         {[]corev1.Taint{cordon}, "2025-03-01T12:00:00Z"},
		"without a time":   {[]corev1.Taint{{Key: cordon.Key}, {Key: "other", TimeAdded: &added}}, ""},
		"and then removed": {[]corev1.Taint{cordon, {Key: "ToBeDeletedByClusterAutoscaler"}}, ""},
	} {
		node := corev1.Node{Spec: corev1.NodeSpec{Unschedulable: true, Taints: c.taints}}
		node.Status.Addresses = []corev1.NodeAddress{
			{Type: corev1.NodeInternalIP, Address: "fd00::1"}, {Type: corev1.NodeHostName, Address: "n1"}, {Type: corev1.NodeExternalIP, Address: "203.0.113.1"},
		}
		got := checktest.Of(func(_ context.Context, r *check.Report) error {
			(&checker{node: node}).exportNode(r)
			return nil
		}, time.Minute).Run(t)
		values := map[health.FactName]string{}
		for _, f := range got.Facts {
			values[f.Name] = f.Value
		}
		if values[health.CordonedSince] != c.since || values[health.Addresses] != "fd00::1 203.0.113.1" {
			t.Errorf("%s: facts %v", name, got.Facts)
		}
	}
}

func TestConditionMetrics(t *testing.T) {
	node := newNode(time.Now())
	node.Status.Conditions = append(node.Status.Conditions,
		corev1.NodeCondition{Type: "DiskPressure", Status: corev1.ConditionFalse},
		corev1.NodeCondition{Type: "PIDPressure", Status: corev1.ConditionUnknown})
	got := newFakeServer(t, map[string]string{nodePath: toJSON(t, node)}).start(t, nil).Run(t)
	got.Expect("node", health.OK)
	got.Has(1, "condition", "Ready")
	got.Has(0, "condition", "DiskPressure")
	got.Has(-1, "condition", "PIDPressure")
	got.Has(0, "unschedulable")
}

// TestReads counts the requests for the node object, which is large.
func TestReads(t *testing.T) {
	now := time.Now()
	server := newFakeServer(t, map[string]string{nodePath: toJSON(t, newNode(now)), leasePath: "{}"})
	checker := server.start(t, func(s *settings) {
		s.Timing = check.Every(10*time.Second, 8*time.Second)
		s.NodeInterval = 30 * time.Second
	})
	checker.Timeout = time.Minute
	checker.Now = func() time.Time { return now }
	runAfter := func(d time.Duration, wantRead bool) checktest.Seen {
		t.Helper()
		now = now.Add(d)
		got := checker.Run(t)
		if read := slices.Contains(server.takeRequests(), nodePath); read != wantRead {
			t.Errorf("the node object is read: %v", read)
		}
		return got
	}
	runAfter(0, true)
	runAfter(25*time.Second, false)
	cordoned := newNode(now)
	cordoned.Spec.Unschedulable = true
	cordoned.Status.Conditions[0].Status = corev1.ConditionFalse
	server.respond(nodePath, toJSON(t, cordoned))
	runAfter(time.Second, true).Expect("node", health.Critical, "has not been ready")

	// A node that is not ready is read in each run. While that fails, the last state remains.
	server.respond(nodePath, "<html>")
	got := runAfter(time.Second, true)
	got.Expect("node", health.Unknown, "cannot be read")
	if !slices.Contains(got.States, check.Cordoned) {
		t.Errorf("states %v", got.States)
	}
}

func TestWithoutKubelet(t *testing.T) {
	env := checktest.Node(t, nil)
	if _, err := Check.Settings().Start(env); !errors.Is(err, check.ErrAbsent) {
		t.Errorf("without a kubelet: %v", err)
	}
}

// After kubeadm reset nobody expects a kubelet.
func TestRemovedKubelet(t *testing.T) {
	const config = "/var/lib/kubelet/config.yaml"
	env := checktest.Node(t, map[string]string{config: "healthzPort: 1"})
	checker := checktest.Start(t, Check.Settings(), env)
	checker.Run(t).Expect("healthz", health.Critical, "does not answer")
	if err := os.Remove(env.Files.Path(config)); err != nil {
		t.Fatal(err)
	}
	if got := checker.Run(t); len(got.Verdicts) > 0 {
		t.Errorf("%+v", got.Verdicts)
	}
}

// TestWithoutCredentials has a kubelet that does not belong to a cluster.
func TestWithoutCredentials(t *testing.T) {
	server := newFakeServer(t, map[string]string{healthPath: "[+]ping ok\n"})
	s := Check.Settings().(*settings)
	s.HealthURL = check.URL(server.url)
	s.Thresholds.Latency = check.Latency{}
	got := checktest.Start(t, s, checktest.Node(t, nil)).Run(t)
	got.Expect("healthz", health.OK)
	if len(got.Verdicts) != 1 {
		t.Errorf("%+v", got.Verdicts)
	}
}

func TestPodThatFindsNoKubelet(t *testing.T) {
	env := checktest.Node(t, nil)
	t.Setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
	checktest.Start(t, Check.Settings(), env).Run(t).Expect("healthz", health.Unknown, "was not found, although it runs this pod")
}
