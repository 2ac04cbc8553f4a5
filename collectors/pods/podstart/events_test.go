package podstart

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// log gives the kubelet a log that ends with an error.
func (s *scene) log(message string) {
	const path = "/var/log/kubelet.log"
	s.write(path, "E"+s.now.UTC().Format("0102 15:04:05.000000")+"     812 kubelet.go:1] "+message+"\n")
	try.Must(s.t, os.Chtimes(s.Files.Path(path), s.now, s.now))
}

func failedMount(uid, volume, message string) string {
	const format = `Operation for "{volumeName:kubernetes.io/nfs/x podName:%[1]s nodeName:}" failed. No retries permitted until 2026-01-01 (durationBeforeRetry 2s). ` +
		`Error: MountVolume.SetUp failed for volume %[2]q (UniqueName: "kubernetes.io/nfs/x") pod "web" (UID: %[1]q) : %[3]s`
	return fmt.Sprintf(format, uid, volume, message)
}

func TestLogReplacesEvents(t *testing.T) {
	const refusedMount = "mount failed: exit status 32\nMounting command: mount\nOutput: mount.nfs: Connection refused"
	cases{
		"mount": {
			`critical pod-storage/: volumes of csi.example cannot be mounted: MountVolume.SetUp failed for volume "pv" : mount failed: exit status 32 ` +
				`Mounting command: mount Output: mount.nfs: Connection refused (pod shop/p0)`,
			func(s *scene) {
				s.addClaims(1)
				s.log(failedMount("p0", "pv", refusedMount))
			},
		},
		"mount of another pod": {"", func(s *scene) {
			s.addClaims(1)
			s.log(failedMount("p7", "pv", refusedMount))
		}},
		"logs are turned off": {"", func(s *scene) {
			s.addClaims(1)
			s.log(failedMount("p0", "pv", refusedMount))
			s.Log = nil
		}},
		"missing ConfigMap": {"", func(s *scene) {
			s.addClaims(1)
			s.now = s.now.Add(longestMount)
			s.log(failedMount("p0", "config", `configmap "a" not found`))
		}},
		"events make the log needless": {"", func(s *scene) {
			s.addClaims(1)
			s.event("Scheduled", "")
			s.log(failedMount("p0", "pv", refusedMount))
		}},
		"an event is newer": {"", func(s *scene) {
			s.addClaims(1)
			s.log(failedMount("p0", "pv", refusedMount))
			s.now = s.now.Add(time.Second)
			s.event(pulling, "")
			s.expect("")
			s.objects["/events?"] = "no answer"
			s.now = s.now.Add(time.Minute)
		}},
		"wrong subnet": {"critical pod-start/no-network: new pods on node n1 get no network: failed to setup network for sandbox: invalid CIDR", func(s *scene) {
			s.addMounted("", time.Minute)
			s.log(`"CreatePodSandbox for pod failed" err="rpc error: code = Unknown desc = failed to setup network for sandbox: invalid CIDR" pod="shop/p0"`)
		}},
		"log in JSON": {"critical pod-start/no-network", func(s *scene) {
			s.add("", isCreated)
			s.write("/var/log/kubelet.log", `{"caller":"a.go:1","msg":"Error syncing pod, skipping","err":"network is not ready","pod":{"name":"p0","namespace":"shop"}}`)
		}},
	}.run(t)
}

// cluster is the nodes of a mesh, in which a fact takes two runs to spread.
type cluster struct {
	check.Members
	view          clusterview.View
	nodes         []*scene
	known, recent []string // the nodes that wait for a turn
}

const (
	runInterval = 10 * time.Second
	maxRequests = 10 // in a run of all nodes, if each has one pod
)

func (c *cluster) View() clusterview.View     { return c.view }
func (c *cluster) Candidates(string) []string { return c.known }

// newCluster has a pod on some of its nodes whose volume fails. Only its events say so.
func newCluster(t testing.TB, size, faulty int) *cluster {
	c := &cluster{}
	model := newScene(t)
	model.now = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	model.addClaims(1)
	model.event(attachFailed, `volume "pv": connection refused`)
	model.Log = nil
	for i := range size {
		name := fmt.Sprintf("node-%04d", i)
		c.view.Nodes = append(c.view.Nodes, clusterview.Node{Name: name, Up: true})
		if i < faulty {
			s := *model
			s.API = &s
			s.Events.Env = &check.Env{Node: name, Members: c}
			c.nodes = append(c.nodes, &s)
		}
	}
	return c
}

// run runs the check on each node, and returns the number of requests for events and of critical nodes.
func (c *cluster) run() (requests, critical int) {
	var waiting []string
	for _, s := range c.nodes {
		s.eventRequests = 0
		content := s.judge()
		if content.Facts.About(EventsJob).Bool() {
			waiting = append(waiting, s.Events.Env.Node)
		}
		if slices.ContainsFunc(content.Verdicts, func(v check.Verdict) bool { return v.Status == health.Critical }) {
			critical++
		}
		requests += s.eventRequests
		s.now = s.now.Add(runInterval)
	}
	c.known = c.recent
	c.recent = waiting
	return requests, critical
}

func TestLimitForTheWholeCluster(t *testing.T) {
	const size = 1000
	for faulty, latestRun := range map[int]int{1: 3, 30: 3, size: 1} {
		c := newCluster(t, size, faulty)
		var requests, critical int
		for run := 1; run <= 6; run++ {
			requests, critical = c.run()
			if requests > maxRequests || (run >= latestRun && critical == 0) {
				t.Errorf("%d faulty nodes, run %d: %d requests, %d critical nodes", faulty, run, requests, critical)
			}
		}
		if faulty == size && critical <= 2*maxRequests {
			t.Errorf("only %d nodes have had a turn", critical)
		}
	}
}

func TestNodesThatAreDownTakeNoTurn(t *testing.T) {
	c := newCluster(t, 1000, 1)
	for i := 1; i < len(c.view.Nodes); i++ {
		c.view.Nodes[i].Up = false
	}
	if _, critical := c.run(); critical != 1 {
		t.Error("the only node that is up has not asked")
	}
}

func TestLimitHoldsInTheNextOutage(t *testing.T) {
	c := newCluster(t, 100, 100)
	pods := c.nodes[0].pods
	for _, waiting := range [][]*corev1.Pod{pods, nil, nil, pods} {
		for _, s := range c.nodes {
			s.pods = waiting
		}
		if requests, _ := c.run(); requests > maxRequests {
			t.Errorf("%d requests", requests)
		}
	}
}

// BenchmarkEventRequests counts the requests of 1,000 nodes in the first five minutes of a fault.
func BenchmarkEventRequests(b *testing.B) {
	count := func(c *cluster) (total, peak float64) {
		for range 5 * time.Minute / runInterval {
			requests, _ := c.run()
			total += float64(requests)
			peak = max(peak, float64(requests))
		}
		return total, peak
	}
	for b.Loop() {
		total, peak := count(newCluster(b, 1000, 1000))
		unlimited := newCluster(b, 1000, 1000)
		for _, s := range unlimited.nodes {
			s.Events.Env.Members = nil
		}
		totalWithout, peakWithout := count(unlimited)
		b.ReportMetric(total, "requests")
		b.ReportMetric(peak, "requests-in-10s")
		b.ReportMetric(totalWithout, "unlimited-requests")
		b.ReportMetric(peakWithout, "unlimited-requests-in-10s")
		b.ReportMetric(totalWithout/total, "times-fewer")
	}
}
