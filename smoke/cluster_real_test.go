package smoke

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// clusterTest tests runs in a real cluster.
type clusterTest struct {
	*real.Cluster
	admin *kube.Client
}

func TestRealCluster(t *testing.T) {
	t.Parallel()
	cluster := startCluster(t, real.ClusterOptions{Nodes: 3})
	c := clusterTest{Cluster: cluster, admin: openClient(t, cluster.APIServer.Kubeconfig)}
	t.Run("healthy cluster", func(t *testing.T) {
		// These tests run at the same time, each in a namespace of its own.
		for name, test := range map[string]func(*testing.T){
			"two runs":        c.testTwoRuns,
			"limited account": c.testLimitedAccount,
			"refusals":        c.testRefusals,
			"missing image":   c.testMissingImage,
			"interrupted":     c.testInterruptedRun,
			"killed":          c.testKilledRun,
			"election":        c.testElection,
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				test(t)
			})
		}
	})
	t.Run("faults", c.testFaults)
	t.Run("unusable nodes", c.testUnusableNodes)
	try.Must(t, c.APIServer.Kill())
	r := makeRun(t.Context(), t, c.admin, settingsFor("smoke-none"), Options{}, nil)
	expectFailure(t, r, StepAdmit, health.Unknown, "does not answer: connection refused")
}

func (c clusterTest) apply(t *testing.T, manifest string) {
	t.Helper()
	_, err := c.Kubectl(t.Context(), manifest, "apply", "-f", "-")
	try.Must(t, err)
}

// testTwoRuns makes two runs at the same time, as the two sides of a partition do.
func (c clusterTest) testTwoRuns(t *testing.T) {
	var running sync.WaitGroup
	for range 2 {
		running.Go(func() {
			r := makeRun(t.Context(), t, c.admin, settingsFor("smoke-two"), Options{}, nil)
			expectSuccess(t, r)
			if len(r.Nodes) != 2 {
				t.Errorf("the run was on %v, want two nodes", r.Nodes)
			}
		})
	}
	running.Wait()
	expectNoObjects(t, c.Cluster, "smoke-two")
}

// testLimitedAccount enables all steps, with the permissions of deploy/smoke.yaml. Two of them fail:
// the pod network does not enforce a NetworkPolicy, and the storage class does not exist.
func (c clusterTest) testLimitedAccount(t *testing.T) {
	manifest, err := os.ReadFile("../deploy/smoke.yaml")
	try.Must(t, err)
	c.apply(t, strings.ReplaceAll(string(manifest), "\n  #- {", "\n  - {"))
	token, err := c.Kubectl(t.Context(), "", "create", "token", "grapevine-smoke", "-n", "grapevine-smoke")
	try.Must(t, err)
	kubeconfig, err := clientcmd.LoadFromFile(c.APIServer.Kubeconfig)
	try.Must(t, err)
	for name := range kubeconfig.AuthInfos {
		kubeconfig.AuthInfos[name] = &clientcmdapi.AuthInfo{Token: strings.TrimSpace(token)}
	}
	path := filepath.Join(t.TempDir(), "kubeconfig")
	try.Must(t, clientcmd.WriteToFile(*kubeconfig, path))
	s := settingsFor("grapevine-smoke")
	s.PriorityClass = "grapevine-smoke"
	s.Steps.Policy = true
	s.Steps.Volume = true
	s.Steps.StorageClass = "none"
	r := makeRun(t.Context(), t, openClient(t, path), s, Options{}, partHooks{
		StepRuntime: shortenClientTime,
		StepPolicy:  setPatience(shortPatience),
		StepVolume:  setPatience(longPatience),
	})
	failures := map[string]string{
		StepPolicy: "a NetworkPolicy is not enforced",
		StepVolume: "the storage class none has not provided a volume",
	}
	for _, step := range r.Steps {
		want := failures[step.Name]
		if !strings.Contains(step.Reason, want) || (step.Status == health.OK) != (want == "") {
			t.Errorf("%s is %s: %s", step.Name, step.Status, step.Reason)
		}
	}
	expectNoObjects(t, c.Cluster, s.Namespace)

	nobody, err := c.APIServer.KubeconfigFor("nobody")
	try.Must(t, err)
	r = makeRun(t.Context(), t, openClient(t, nobody), settingsFor("smoke-nobody"), Options{}, nil)
	expectFailure(t, r, StepAdmit, health.Unknown, "refused to list nodes", `User "nobody" cannot list resource "nodes"`)
}

// testRefusals has a quota that is used up, a webhook that is down, and a namespace that is being
// removed.
func (c clusterTest) testRefusals(t *testing.T) {
	c.apply(t, `
{apiVersion: v1, kind: Namespace, metadata: {name: smoke-quota}}
---
{apiVersion: v1, kind: ResourceQuota, metadata: {name: tight, namespace: smoke-quota}, spec: {hard: {pods: "1"}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: smoke-going}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: holds, namespace: smoke-going, finalizers: [example.org/hold]}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: broken}
webhooks:
- name: broken.example.org
  clientConfig: {url: "https://127.0.0.1:1/"}
  rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: smoke-webhook}}
  sideEffects: None
  admissionReviewVersions: [v1]
  failurePolicy: Fail
`)
	r := makeRun(t.Context(), t, c.admin, settingsFor("smoke-quota"), Options{}, nil)
	expectFailure(t, r, StepAdmit, health.Unknown, "refused to create pods", "exceeded quota: tight")
	for range 20 { // the API server may not use the webhook at once
		r = makeRun(t.Context(), t, c.admin, settingsFor("smoke-webhook"), Options{}, nil)
		if !r.Step(StepSchedule).Reached() {
			break
		}
	}
	expectFailure(t, r, StepAdmit, health.Critical, "cannot create pods", "broken.example.org", "connection refused")
	_, err := c.Kubectl(t.Context(), "", "delete", "namespace", "smoke-going", "--wait=false")
	try.Must(t, err)
	r = makeRun(t.Context(), t, c.admin, settingsFor("smoke-going"), Options{}, nil)
	expectFailure(t, r, StepAdmit, health.Unknown, "the namespace smoke-going is being removed: since ")
	expectNoObjects(t, c.Cluster, "smoke-quota")
	expectNoObjects(t, c.Cluster, "smoke-webhook")
}

func (c clusterTest) testMissingImage(t *testing.T) {
	s := settingsFor("image")
	s.Image = "127.0.0.1:1/grapevine:none" // no registry listens there
	r := makeRun(t.Context(), t, c.admin, s, Options{}, nil)
	expectFailure(t, r, StepRuntime, health.Critical, "on node-", "the image 127.0.0.1:1/grapevine:none is missing", "connection refused", "grapevine image | ctr")
	expectNoObjects(t, c.Cluster, s.Namespace)
}

// testInterruptedRun ends a run as Ctrl-C does.
func (c clusterTest) testInterruptedRun(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	r := makeRun(ctx, t, c.admin, settingsFor("smoke-interrupted"), Options{}, partHooks{StepStart: func(*run) { cancel() }})
	// How fast the pods start decides which step is interrupted.
	if r.Status != health.Unknown || !strings.Contains(r.Reason, "interrupted") {
		t.Errorf("%s: %s", r.Status, r.Reason)
	}
	expectNoObjects(t, c.Cluster, "smoke-interrupted")
}

// testKilledRun has runs that remove nothing. A later run removes their objects, and the cluster
// does, too, after their deadline.
func (c clusterTest) testKilledRun(t *testing.T) {
	s := settingsFor("smoke-killed")
	startRun := func(s Settings) *run {
		r := newRun(t.Context(), c.admin, s, Options{})
		if v := r.createServers(t.Context()); !v.passed() {
			t.Fatal(v.reason)
		}
		return r
	}
	startRun(s)
	next := startRun(s)
	if len(next.report.RemovedOld) > 0 {
		t.Errorf("removed from a run that is not over: %v", next.report.RemovedOld)
	}
	next.ownerCreated = next.ownerCreated.Add(s.maxRunAge())
	if stuck := next.removeOldObjects(t.Context()); len(stuck) > 0 || len(next.report.RemovedOld) != 4 {
		t.Errorf("removed %v, not %v", next.report.RemovedOld, stuck)
	}
	next.cleanUp(t.Context())

	s.Deadline = 6 * time.Second // the cluster removes the objects half a minute later
	startRun(s)
	try.Must(t, try.Every(200*time.Millisecond).Wait(t.Context(), "the objects expire", func(ctx context.Context) error {
		objects, err := listByNamespace(ctx, c.Cluster)
		if err == nil && objects[s.Namespace] != "" {
			err = fmt.Errorf("the cluster has not removed %s", objects[s.Namespace])
		}
		return err
	}))
}

// testElection has two agents with the check. One makes the runs, and the other one takes over when
// it has stopped.
func (c clusterTest) testElection(t *testing.T) {
	startAgent := func(node string) *checktest.Checker {
		s := Check.Settings().(*settings)
		s.Settings = settingsFor("smoke-election")
		s.Enabled = true
		s.Kubeconfig = c.APIServer.Kubeconfig
		s.Interval = 20 * time.Second
		s.MaxLatency = time.Minute
		env := checktest.Env()
		env.Node = node
		run, err := s.Start(env)
		try.Must(t, err)
		t.Cleanup(env.Close)
		return checktest.Of(run, 4*longPatience)
	}
	a := startAgent("a")
	b := startAgent("b")
	got := a.Run(t)
	defaults := Default()
	for _, step := range defaults.stepNames() {
		got.Expect(step, health.OK, steps[step].proves)
		got.Has(1, "smoke_step_success", step)
	}
	got.Expect("runs", health.OK, "this node makes the runs; the last one was on node-")
	got.Has(1, "smoke_success")
	b.Run(t).Expect("runs", health.OK, "a makes the runs")
	b.Await(t, "runs", health.Unknown, "smoke tests have stopped: a made the last one")
	b.Await(t, "runs", health.OK, "this node makes the runs")
	a.Run(t).Expect("runs", health.OK, "b makes the runs")
}

func (c clusterTest) testUnusableNodes(t *testing.T) {
	kubectl := func(args ...string) {
		t.Helper()
		_, err := c.Kubectl(t.Context(), "", args...)
		try.Must(t, err)
	}
	kubectl("cordon", "node-0", "node-2")
	r := makeRun(t.Context(), t, c.admin, settingsFor("smoke-nodes"), Options{}, nil)
	expectSuccess(t, r)
	skipped := []Skipped{{Node: "node-0", Reason: "cordoned"}, {Node: "node-2", Reason: "cordoned"}}
	notes := []string{"only node-1 can be used: the network between nodes was not tested"}
	if !slices.Equal(r.Skipped, skipped) || !slices.Equal(r.Nodes, []string{"node-1"}) || !slices.Equal(r.Notes, notes) {
		t.Errorf("nodes %v, skipped %v, notes %q", r.Nodes, r.Skipped, r.Notes)
	}
	kubectl("taint", "node", "node-1", "own=yes:NoExecute")
	r = makeRun(t.Context(), t, c.admin, settingsFor("smoke-nodes"), Options{}, nil)
	expectFailure(t, r, StepAdmit, health.Unknown, "none of the 3 nodes can be used: node-0 is cordoned, node-1 is tainted own=yes:NoExecute")
	r = makeRun(t.Context(), t, c.admin, settingsFor("smoke-nodes"), Options{Nodes: []string{"node-7"}}, nil)
	expectFailure(t, r, StepAdmit, health.Unknown, "there is no node node-7")
}
