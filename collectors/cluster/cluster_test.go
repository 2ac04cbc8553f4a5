package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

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
	// edited replaces a text in each object.
	edited := func(objects []string, old, replacement string) (changed []string) {
		for _, object := range objects {
			changed = append(changed, strings.ReplaceAll(object, old, replacement))
		}
		return changed
	}
	withWorker := func(metadata string) []string {
		return []string{nodeJSON("n1", "repair"), `{"metadata": {"name": "n2", ` + metadata + `}}`}
	}
	affinity := func(kind, when, terms string) []string {
		return inThree(`, "affinity": {"` + kind + `": {"` + when + `DuringSchedulingIgnoredDuringExecution": ` + terms + `}}`)
	}
	const fullQuota = `, "conditions": [{"type": "ReplicaFailure", "reason": "FailedCreate", "message": "exceeded quota"}]`
	var (
		onePod    = []string{podJSON("a", "")}
		systemPod = []string{podJSON("kube-system", `, "priorityClassName": "system-cluster-critical"`)}
		newPod    = []string{`{"metadata": {"namespace": "a", "name": "new"}, "spec": {"schedulerName": "default-scheduler"}}`}
		lacksPod  = []string{workloadJSON("kube-system", `, "desiredNumberScheduled": 1`)}
		tainted   = []string{nodeJSON("cp", "node-role.kubernetes.io/control-plane"), nodeJSON("n1", "repair"), nodeJSON("n2", "repair")}
		cordoned  = []string{nodeJSON("n1", corev1.TaintNodeUnschedulable), nodeJSON("n2", corev1.TaintNodeUnschedulable)}
		unseen    = []string{workloadJSON("a", `, "observedGeneration": 1`)}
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

		"all workers are cordoned":      {objects: objects{"nodes": cordoned, "pods": onePod}, subject: "scheduling", words: "all workers are cordoned"},
		"only a virtual node is open":   {objects: objects{"nodes": withWorker(`"labels": {"type": "virtual-kubelet"}`), "pods": onePod}, subject: "scheduling", words: "repair"},
		"only a deleted node is open":   {objects: objects{"nodes": withWorker(`"deletionTimestamp": ` + atNoon), "pods": onePod}, subject: "scheduling", words: "repair"},
		"pods for Linux":                {objects: objects{"pods": inThree(`, "nodeSelector": {"kubernetes.io/os": "linux"}`)}, subject: "scheduling"},
		"pods with the usual priority":  {objects: objects{"pods": inThree(`, "priority": 0`)}, subject: "scheduling"},
		"pods that prefer nodes":        {objects: objects{"pods": affinity("nodeAffinity", "preferred", "[{}]")}, subject: "scheduling"},
		"pods that prefer company":      {objects: objects{"pods": affinity("podAffinity", "preferred", "[{}]")}, subject: "scheduling"},
		"pods that prefer to be apart":  {objects: objects{"pods": affinity("podAntiAffinity", "preferred", "[{}]")}, subject: "scheduling"},
		"an old event of an autoscaler": {objects: objects{"pods": inThree(""), "events": edited(event("TriggeredScaleUp"), "T12", "T11")}, subject: "scheduling"},
		"a new node has not helped":     {objects: objects{"pods": inThree(""), "nodes": edited([]string{starting}, "12:00:20", "11:59:00")}, subject: "scheduling"},
		"a quota stops a rollout":       {objects: objects{"deployments": {workloadJSON("kube-system", fullQuota+`, "availableReplicas": 1`)}}, subject: "kube-system/web", isWarning: true},
		"an API with a wrong port":      {objects: objects{"apiservices": api("ServicePortError")}, subject: "v1.a"},

		"a taint that only advises":      {objects: objects{"nodes": edited(tainted, "NoSchedule", "PreferNoSchedule"), "pods": onePod}},
		"a pod that tolerates all":       {objects: objects{"nodes": tainted, "pods": {podJSON("a", `, "tolerations": [{"operator": "Exists"}]`)}}},
		"a pod for other nodes":          {objects: objects{"nodes": tainted, "pods": {podJSON("a", `, "nodeSelector": {"pool": "linux"}`)}}},
		"pods for Windows":               {objects: objects{"pods": inThree(`, "nodeSelector": {"kubernetes.io/os": "windows"}`)}},
		"pods that need nodes":           {objects: objects{"pods": affinity("nodeAffinity", "required", "{}")}},
		"pods that need company":         {objects: objects{"pods": affinity("podAffinity", "required", "[{}]")}},
		"pods that need to be apart":     {objects: objects{"pods": affinity("podAntiAffinity", "required", "[{}]")}},
		"gated pods":                     {objects: objects{"pods": inThree(`, "schedulingGates": [{"name": "a"}]`)}},
		"pods that claim devices":        {objects: objects{"pods": inThree(`, "resourceClaims": [{"name": "a"}]`)}},
		"another scheduler":              {objects: objects{"pods": inThree(`, "schedulerName": "other"`)}},
		"deleted pods":                   {objects: objects{"pods": edited(inThree(""), `"resourceVersion"`, `"deletionTimestamp": `+atNoon+`, "resourceVersion"`)}},
		"pods that preempt others":       {objects: objects{"pods": edited(inThree(""), `"conditions"`, `"nominatedNodeName": "n1", "conditions"`)}},
		"a new pod has a node in view":   {objects: objects{"pods": edited(newPod, `"spec"`, `"status": {"nominatedNodeName": "n1"}, "spec"`)}},
		"an ephemeral volume is created": {objects: objects{"pods": edited(newPod, `"schedulerName"`, `"volumes": [{"ephemeral": {}}], "schedulerName"`)}},
		"replicas of one namespace":      {objects: objects{"pods": {podJSON("a", ""), edited(onePod, "web", "b")[0], edited(onePod, "web", "c")[0]}}},
		"a node for the pods starts":     {objects: objects{"pods": inThree(""), "nodes": edited([]string{nodeJSON("n1", corev1.TaintNodeNotReady)}, `"name"`, `"creationTimestamp": "2026-01-01T11:59:00Z", "name"`)}},
		"a Deployment is deleted":        {objects: objects{"deployments": edited(unseen, `"generation"`, `"deletionTimestamp": `+atNoon+`, "generation"`)}},
		"a Deployment has failed":        {objects: objects{"deployments": edited(unseen, `"status": {`, `"status": {"conditions": [{"type": "Progressing", "status": "False"}], `)}},
		"a DaemonSet has got its pods":   {objects: objects{"daemonsets": {workloadJSON("kube-system", "")}, "events": event("FailedCreate")}},
		"a scheduler that finds no room": {objects: objects{"pods": newPod}, podChanges: `{"type": "MODIFIED", "object": ` + podJSON("b", "") + "}\n"},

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

func TestAggregatedAPIOverTime(t *testing.T) {
	const api = `{"metadata": {"name": "v1.a"}, "status": {"conditions": [{"type": "Available", "status": "False", "reason": "MissingEndpoints", "lastTransitionTime": ` + atNoon + `}]}}`
	server := serve(t, &generated{objects: map[string][]string{"apiservices": {api}}})
	startAgent(t, emptyNode(t), server.kubeconfig, noon.Add(backendStartTime)).runs(t, 1).Expect("v1.a", health.Critical)
	startAgent(t, emptyNode(t), server.kubeconfig, noon.Add(abandonedAfter)).runs(t, 1).Expect("v1.a", health.Warning)
}

func TestIdleSchedulerIsExcused(t *testing.T) {
	lease := func(holder string, age time.Duration) string {
		return fmt.Sprintf(`{"spec": {"holderIdentity": %q, "leaseDurationSeconds": 3600, "renewTime": %q}}`, holder, time.Now().Add(-age).Format(metav1.RFC3339Micro))
	}
	for name, leases := range map[string][2]string{
		"the lease has no holder": {lease("", 0), lease("", 0)},
		"the lease has expired":   {lease("cp-1", 2*time.Hour), ""},
		"the leader is new":       {lease("cp-1", 0), lease("cp-2", 0)},
	} {
		t.Run(name, func(t *testing.T) {
			pods := []string{`{"metadata": {"name": "new"}, "spec": {"schedulerName": "default-scheduler"}}`}
			server := serve(t, &generated{objects: map[string][]string{"pods": pods}, texts: map[string]string{"kube-scheduler": leases[0]}})
			a := startAgent(t, emptyNode(t), server.kubeconfig, noon)
			a.runs(t, 2)
			server.change(func() { server.texts["kube-scheduler"] = cmp.Or(leases[1], leases[0]) })
			expectQuiet(t, a.runs(t, 4))
		})
	}
}

func TestMissingOrDeniedObjects(t *testing.T) {
	for _, code := range []int{http.StatusNotFound, http.StatusForbidden} {
		pods := []string{`{"metadata": {"name": "new"}, "spec": {"schedulerName": "default-scheduler"}}`}
		codes := map[string]int{"jwks": code, "dump_requests": code, "kube-scheduler": http.StatusNotFound}
		server := serve(t, &generated{objects: map[string][]string{"pods": pods}, codes: codes})
		expectQuiet(t, startAgent(t, emptyNode(t), server.kubeconfig, noon).runs(t, 5))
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
	for want, server := range map[string]*generated{
		"rights to list events": {denied: "events"},
		"403 for /api/v1/pods":  {codes: map[string]int{"pods": http.StatusForbidden}},
	} {
		t.Run(want, func(t *testing.T) {
			env := emptyNode(t)
			defer env.Close()
			run, err := (&settings{Kubeconfig: serve(t, server).kubeconfig}).Start(env)
			try.Must(t, err)
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			err = run(ctx, check.NewReport(time.Now))
			if !errors.Is(err, check.ErrAbsent) || !strings.Contains(err.Error(), want) {
				t.Errorf("the error is %v", err)
			}
		})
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
