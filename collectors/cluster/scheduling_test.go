package cluster

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/try"
)

const (
	hasTaint    = "1 node(s) had untolerated taint {node-role.kubernetes.io/control-plane: }"
	notSelected = "3 node(s) didn't match Pod's node affinity/selector"
)

func TestFindLack(t *testing.T) {
	for want, reasons := range map[lack][]string{
		room: {
			"1 Insufficient cpu, 2 Insufficient memory",
			"3 Too many pods, " + hasTaint,
			"1 Insufficient ephemeral-storage, " + notSelected,
			"1 node(s) didn't match pod anti-affinity rules, 2 Insufficient cpu",
			"1 node(s) exceed max volume count, 3 Insufficient memory",
		},
		openNode: {hasTaint + ", 2 node(s) were unschedulable", "3 node(s) had untolerated taint(s)"},
		ownRule: {
			hasTaint + ", " + notSelected,
			"1 Insufficient cpu, 1 node(s) didn't match pod anti-affinity rules",
			"1 node(s) didn't match pod affinity rules, 1 Insufficient cpu",
			"1 node(s) were unschedulable, 2 node(s) didn't match pod topology spread constraints",
			"1 node(s) were unschedulable, 2 node(s) had volume node affinity conflict",
			"3 node(s) didn't have free ports for the requested pod ports",
			`persistentvolumeclaim "data" not found`,
		},
		"Insufficient nvidia.com/gpu":                      {"2 Insufficient cpu, 2 Insufficient nvidia.com/gpu"},
		"pod has unbound immediate PersistentVolumeClaims": {"pod has unbound immediate PersistentVolumeClaims"},
	} {
		for _, reason := range reasons {
			for _, end := range []string{".", ". no new claims to deallocate, preemption: 0/4 nodes are available: 4 No preemption victims found for incoming pod."} {
				if got := findLack("0/4 nodes are available: " + reason + end); got != want {
					t.Errorf("%s: got %q, want %q", reason, got, want)
				}
			}
		}
	}
}

// waitingCluster is what the check knows of a cluster, with the events of its pods.
type waitingCluster struct {
	*objects
	t   *testing.T
	now time.Time
}

func newWaitingCluster(t *testing.T, now time.Time) *waitingCluster {
	o := newObjects(nil, []string{"kube-system"})
	o.pods.Kept = map[string]waitingPod{}
	o.nodes.Kept = map[string]node{}
	o.deployments.Kept = map[string]workload{}
	o.daemonSets.Kept = map[string]workload{}
	return &waitingCluster{objects: o, t: t, now: now}
}

func (c *waitingCluster) addNode(name, taint string, created, tainted time.Time) {
	var object corev1.Node
	try.Must(c.t, json.Unmarshal(fmt.Appendf(nil, `{"metadata": {"name": %q, "creationTimestamp": %q}, "status": {"allocatable": {"cpu": "4"}},
		"spec": {"taints": [{"key": %q, "timeAdded": %q}]}}`, name, created.Format(time.RFC3339), taint, tainted.Format(time.RFC3339)), &object))
	if taint == "" {
		object.Spec.Taints = nil
	}
	c.nodes.Kept[name], _ = summarizeNode(&object)
}

func (c *waitingCluster) addPod(namespace, workload, reason, event string, cores int, since time.Time) {
	object := podJSON(namespace, fmt.Sprintf(`, "containers": [{"resources": {"requests": {"cpu": "%d"}}}]`, cores))
	object = edited([]string{object}, "web", workload, "2 Insufficient cpu", reason, atNoon, `"`+since.Format(time.RFC3339)+`"`)[0]
	var pod corev1.Pod
	try.Must(c.t, json.Unmarshal([]byte(object), &pod))
	summary, _ := summarizePod(&pod)
	summary.name = fmt.Sprint(workload, "-", len(c.pods.Kept))
	summary.uid = summary.name
	c.pods.Kept[summary.String()] = summary
	item := corev1.Event{Reason: event}
	item.LastTimestamp.Time = since.Add(5 * time.Second)
	c.events[summary.uid] = fetchedEvents{at: c.now, items: []corev1.Event{item}}
}

func (c *waitingCluster) verdict() check.Verdict {
	r := check.NewReport(func() time.Time { return c.now })
	try.Must(c.t, c.checkScheduling(c.t.Context(), &report{Report: r, subjects: map[string]*check.Subject{}}))
	return r.Close(true).Verdicts[0]
}

func TestOnlyARecentFailureExplainsAShortage(t *testing.T) {
	for before, isBlamed := range map[time.Duration]bool{5 * time.Minute: true, 7 * 24 * time.Hour: false, -5 * time.Minute: false} {
		c := newWaitingCluster(t, noon.Add(time.Hour))
		c.addNode("n1", corev1.TaintNodeUnreachable, time.Time{}, noon.Add(-before))
		for _, namespace := range []string{"a", "b", "c"} {
			c.addPod(namespace, "web", "2 Insufficient cpu", "", 1, noon)
		}
		got := c.verdict()
		blamesNode := slices.Contains(got.Blames, fault.Suspect{Fault: fault.Kubelet, Where: "n1"})
		if got.Status != health.Critical || blamesNode != isBlamed || (got.Form == "") != isBlamed {
			t.Errorf("a node has failed %v before: %v, form %q, blames %v", before, got.Status, got.Form, got.Blames)
		}
	}
}

// Pods of any kind begin to wait one after the other, and old nodes fail, while new ones start and an autoscaler works.
func TestLargerShortageIsNeverMilder(t *testing.T) {
	reasons := []string{
		"1 Insufficient cpu, 2 Insufficient memory", "3 Insufficient cpu", "3 Too many pods, " + hasTaint,
		"pod has unbound immediate PersistentVolumeClaims", notSelected, hasTaint,
	}
	reached := map[health.Status]bool{}
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 62))
		pick := func(items ...string) string { return items[random.IntN(len(items))] }
		const steps = 30
		pause := []time.Duration{10 * time.Second, time.Minute, 40 * time.Minute}[random.IntN(3)]
		c := newWaitingCluster(t, noon.Add(steps*pause+patience))
		barrier := pick("", "", "", "repair")
		for i := range 3 {
			c.addNode(fmt.Sprint("old-", i), barrier, time.Time{}, noon)
		}
		for i := range random.IntN(3) {
			c.addNode(fmt.Sprint("new-", i), corev1.TaintNodeNotReady, c.now.Add(-time.Minute), c.now)
		}
		before := health.OK
		for step := range steps {
			since := noon.Add(time.Duration(step) * pause)
			namespace := pick(fmt.Sprint("team-", random.IntN(3)), fmt.Sprint("team-", random.IntN(30)), pick("a", "b", "kube-system"))
			event := pick("", "", scaleUpEvent, noScaleUpEvent)
			c.addPod(namespace, pick("web", "web", "web", "logs", pick("db", "coredns")), pick(reasons...), event, random.IntN(6), since)
			if random.IntN(10) == 0 {
				failed := c.nodes.Kept[fmt.Sprint("old-", random.IntN(3))]
				failed.isFailing = true
				failed.failingSince = since
				c.nodes.Kept[failed.name] = failed
			}
			after := c.verdict()
			if before.WorseThan(after.Status) {
				t.Fatalf("seed %d, step %d: %v has become %v: %s", seed, step, before, after.Status, after.Reason)
			}
			before = after.Status
			reached[before] = true
		}
	}
	if len(reached) != 3 {
		t.Errorf("the cases reach only %v", reached)
	}
}
