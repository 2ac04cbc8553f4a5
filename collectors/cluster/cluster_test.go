package cluster

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestObjects(t *testing.T) {
	type objects = map[string][]string
	inThree := func(spec string) []string {
		return []string{podJSON("a", spec), podJSON("b", spec), podJSON("c", spec)}
	}
	event := func(reason string) []string {
		return []string{`{"reason": "` + reason + `", "message": "violates PodSecurity", "lastTimestamp": ` + atNoon + `}`}
	}
	api := func(reason string) []string {
		return []string{`{"metadata": {"name": "v1.a"}, "status": {"conditions": [{"type": "Available", "status": "False", "reason": "` + reason + `", "lastTransitionTime": ` + atNoon + `}]}}`}
	}
	const fullQuota = `, "conditions": [{"type": "ReplicaFailure", "reason": "FailedCreate", "message": "exceeded quota"}]`
	var (
		onePod    = []string{podJSON("a", "")}
		systemPod = []string{podJSON("kube-system", `, "priorityClassName": "system-cluster-critical"`)}
		newPod    = []string{`{"metadata": {"namespace": "a", "name": "new"}, "spec": {"schedulerName": "default-scheduler"}}`}
		lacksPod  = []string{workloadJSON("kube-system", `, "desiredNumberScheduled": 1`)}
		tainted   = []string{nodeJSON("cp", "node-role.kubernetes.io/control-plane"), nodeJSON("n1", "repair"), nodeJSON("n2", "repair")}
		starting  = `{"metadata": {"name": "n1", "creationTimestamp": "2026-01-01T12:00:20Z"}}`
	)
	for name, tc := range map[string]struct {
		objects        objects
		podChanges     string
		subject, words string // empty: nothing is wrong
		isWarning      bool
	}{
		"a taint on all workers":     {objects: objects{"nodes": tainted, "pods": onePod}, subject: "scheduling", words: "repair:NoSchedule"},
		"a full cluster":             {objects: objects{"pods": inThree("")}, subject: "scheduling", words: "Insufficient cpu"},
		"no room after a node fails": {objects: objects{"pods": inThree(""), "nodes": {nodeJSON("n1", corev1.TaintNodeUnreachable)}}, subject: "scheduling", isWarning: true},
		"a system pod fits nowhere":  {objects: objects{"pods": systemPod}, subject: "scheduling", words: "kube-system/web"},
		"a full quota of the system": {objects: objects{"deployments": {workloadJSON("kube-system", fullQuota)}}, subject: "kube-system/web", words: "exceeded quota"},
		"a refused DaemonSet":        {objects: objects{"daemonsets": lacksPod, "events": event("FailedCreate")}, subject: "kube-system/web", words: "PodSecurity"},
		"an API without a Service":   {objects: objects{"apiservices": api("ServiceNotFound")}, subject: "v1.a", words: "ServiceNotFound"},
		"an API whose pods start":    {objects: objects{"apiservices": api("MissingEndpoints")}, subject: "v1.a", isWarning: true},
		"an idle scheduler":          {objects: objects{"pods": newPod}, subject: "kube-scheduler", words: "on cp-1 holds its lease"},
		"an idle controller manager": {objects: objects{"deployments": {workloadJSON("a", `, "observedGeneration": 1`)}}, subject: "kube-controller-manager", words: "a/web"},

		"a full quota of one team":    {objects: objects{"deployments": {workloadJSON("team", fullQuota)}, "events": event("FailedCreate")}},
		"a volume is provisioned":     {objects: objects{"pods": {`{"spec": {"schedulerName": "default-scheduler", "volumes": [{"persistentVolumeClaim": {}}]}}`}}},
		"batch queues":                {objects: objects{"pods": inThree(`, "restartPolicy": "Never"`)}},
		"placeholder pods":            {objects: objects{"pods": inThree(`, "priority": -1`)}},
		"wrong selectors":             {objects: objects{"pods": inThree(`, "nodeSelector": {"disk": "sdd"}`)}},
		"one pod that is too large":   {objects: objects{"pods": onePod, "nodes": {nodeJSON("n1", "gpu"), nodeJSON("n2", "")}}},
		"a taint that pods tolerate":  {objects: objects{"nodes": tainted, "pods": {podJSON("a", `, "tolerations": [{"key": "repair"}]`)}}},
		"a drain of the only worker":  {objects: objects{"pods": onePod, "nodes": {nodeJSON("n1", corev1.TaintNodeUnschedulable)}}},
		"a rollout of a DaemonSet":    {objects: objects{"daemonsets": lacksPod, "events": event("SuccessfulDelete")}},
		"a rollout of a Deployment":   {objects: objects{"pods": systemPod, "deployments": {workloadJSON("kube-system", `, "availableReplicas": 1`)}}},
		"an autoscaler orders nodes":  {objects: objects{"pods": inThree(""), "events": event("TriggeredScaleUp")}},
		"an autoscaler's node starts": {objects: objects{"pods": inThree(""), "nodes": {starting}}},
		"a scheduler with a backlog":  {objects: objects{"pods": newPod}, podChanges: `{"type": "DELETED", "object": ` + podJSON("b", "") + "}\n"},
	} {
		t.Run(name, func(t *testing.T) {
			server := serve(t, &generated{objects: tc.objects, changes: map[string]string{"pods": tc.podChanges}})
			a := startAgent(t, emptyNode(t), server.kubeconfig, noon)
			expectQuiet(t, a.runs(t, 2))
			switch {
			case tc.subject == "":
				expectQuiet(t, a.runs(t, 20))
			case tc.isWarning:
				a.runs(t, 2).Expect(tc.subject, health.Warning)
			default:
				a.runs(t, 2).Expect(tc.subject, health.Critical, tc.words)
			}
			// The objects are deleted, and the watches have missed it.
			server.change(func() {
				for resource := range tc.objects {
					server.changes[resource] = `{"type": "ERROR", "object": {"code": 410}}` + "\n"
				}
				server.objects = nil
			})
			expectQuiet(t, a.runs(t, 1))
		})
	}
}

func TestOutageIsUnknown(t *testing.T) {
	server := serve(t, &generated{})
	a := startAgent(t, emptyNode(t), server.kubeconfig, noon)
	a.runs(t, 1)
	server.change(func() { server.isDown = true })
	if seen := a.runs(t, 1); !slices.Contains(seen.Unchanged, "scheduling") {
		t.Errorf("one failed run ends the results: %v", seen.Unchanged)
	}
	seen := a.runs(t, 6)
	seen.Expect(objectsSubject, health.Unknown)
	seen.Expect("webhooks", health.Unknown)
	if len(seen.Unchanged) > 0 || len(seen.Facts) > 0 {
		t.Errorf("the agent still has the results %v and the candidacy %v", seen.Unchanged, seen.Facts)
	}
	server.change(func() { server.isDown = false })
	expectQuiet(t, a.runs(t, 1))
}

func TestMissingRightsTurnItOff(t *testing.T) {
	env := emptyNode(t)
	defer env.Close()
	run, err := (&settings{Kubeconfig: serve(t, &generated{denied: "events"}).kubeconfig}).Start(env)
	try.Must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	err = run(ctx, check.NewReport(time.Now))
	if !errors.Is(err, check.ErrAbsent) || !strings.HasSuffix(err.Error(), "rights to list events") {
		t.Errorf("the error is %v", err)
	}
}

// factMesh has the facts of the agents that are up.
type factMesh struct {
	check.Members
	facts map[string]health.Facts
}

func (m factMesh) Candidates(job string) (names []string) {
	for name, facts := range m.facts {
		if facts.About(job).Bool() {
			names = append(names, name)
		}
	}
	return names
}

func TestAnotherAgentTakesOver(t *testing.T) {
	server := serve(t, &generated{objects: map[string][]string{"nodes": {nodeJSON("n1", "repair")}, "pods": {podJSON("a", "")}}})
	mesh := factMesh{facts: map[string]health.Facts{}}
	agents := map[string]*agent{}
	for _, name := range []string{"n1", "n2", "n3"} {
		env := emptyNode(t)
		env.Node = name
		env.Members = mesh
		agents[name] = startAgent(t, env, server.kubeconfig, noon.Add(time.Minute))
		mesh.facts[name] = agents[name].runs(t, 1).Facts
	}
	for len(agents) > 0 {
		var asking []string
		for name, a := range agents {
			before := server.requests.Load()
			seen := a.runs(t, 1)
			if server.requests.Load() > before {
				seen.Expect("scheduling", health.Critical, "repair")
				asking = append(asking, name)
			}
		}
		if len(asking) != 1 {
			t.Fatalf("of %d agents, %v ask", len(agents), asking)
		}
		delete(agents, asking[0])
		delete(mesh.facts, asking[0])
	}
}
