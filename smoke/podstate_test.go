package smoke

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// TestExplainPod has pods that wait for each component that takes part in starting them.
func TestExplainPod(t *testing.T) {
	schedule := func(p *corev1.Pod) { p.Spec.NodeName = "n1" }
	accept := func(p *corev1.Pod) {
		schedule(p)
		p.Status.StartTime = &metav1.Time{Time: time.Now()}
	}
	inState := func(state corev1.ContainerState) func(*corev1.Pod) {
		return func(p *corev1.Pod) {
			accept(p)
			p.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "injected"}, {Name: containerName, State: state}}
		}
	}
	warn := func(reason, message string) corev1.Event {
		return corev1.Event{Type: corev1.EventTypeWarning, Reason: reason, Message: message}
	}
	for name, c := range map[string]struct {
		edit       func(*corev1.Pod)
		events     []corev1.Event
		wantStatus health.Status
		wantReason string
	}{
		"no scheduler": {
			edit:       func(*corev1.Pod) {},
			wantStatus: health.Critical,
			wantReason: "no scheduler has processed the pod ",
		},
		"full node": {
			edit: func(p *corev1.Pod) {
				p.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Message: "Insufficient cpu."}}
			},
			wantStatus: health.Warning,
			wantReason: "the scheduler cannot fit the pod on n1: Insufficient cpu.",
		},
		"no kubelet": {
			edit:       schedule,
			wantStatus: health.Critical,
			wantReason: "the kubelet on n1 has not accepted the pod: it or its container runtime hangs: PLEG is not healthy",
		},
		"rejected by the kubelet": {
			edit: func(p *corev1.Pod) {
				accept(p)
				p.Status.Phase = corev1.PodFailed
				p.Status.Reason = "OutOfcpu"
				p.Status.Message = "no room"
			},
			wantStatus: health.Critical,
			wantReason: "the pod was rejected: OutOfcpu, no room",
		},
		"missing image": {
			edit:       inState(corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ErrImagePull", Message: "not found"}}),
			wantStatus: health.Critical,
			wantReason: "the image localhost/grapevine:1 is missing and cannot be pulled (ErrImagePull: not found); load it there",
		},
		"image is not loaded": {
			edit:       inState(corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ErrImageNeverPull"}}),
			wantStatus: health.Unknown,
			wantReason: "the image localhost/grapevine:1 is not loaded on n1",
		},
		"slow registry": {
			edit:       accept,
			events:     []corev1.Event{{Reason: "Pulling"}},
			wantStatus: health.Critical,
			wantReason: "the image localhost/grapevine:1 is missing, and was not pulled in time",
		},
		"only an event names the failed pull": {
			edit:       inState(corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ContainerCreating"}}),
			events:     []corev1.Event{warn("Failed", "Error: RegistryUnavailable")},
			wantStatus: health.Critical,
			wantReason: "is missing, and was not pulled in time: Failed, Error: RegistryUnavailable",
		},
		"crashed": {
			edit:       inState(corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 2, Reason: "Error", Message: "no task"}}),
			wantStatus: health.Critical,
			wantReason: "exited with code 2 (Error): no task",
		},
		"endless": {
			edit:       inState(corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}),
			wantStatus: health.Critical,
			wantReason: "runs, but has no address or does not end",
		},
		"pod network fails": {
			edit:       accept,
			events:     []corev1.Event{{Reason: "Pulling"}, {Reason: "Pulled"}, warn("FailedCreatePodSandBox", "no IP addresses left")},
			wantStatus: health.Critical,
			wantReason: "does not start: FailedCreatePodSandBox, no IP addresses left",
		},
		"unknown reason": {
			edit:       accept,
			wantStatus: health.Critical,
			wantReason: "does not start, and the runtime does not say why: PLEG is not healthy",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newFakeRun(t, func(w http.ResponseWriter, request *http.Request) {
				if strings.HasSuffix(request.URL.Path, "/events") {
					writeJSON(w, corev1.EventList{Items: c.events})
					return
				}
				notReady := corev1.NodeCondition{Type: corev1.NodeReady, Status: corev1.ConditionFalse, Message: "PLEG is not healthy"}
				writeJSON(w, corev1.Node{Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{notReady}}})
			})
			pod := r.podObject("", roleClient, "n1", Task{})
			c.edit(pod)
			v := r.explainPod(t.Context(), pod)
			if v.status != c.wantStatus || !strings.Contains(v.reason, c.wantReason) {
				t.Errorf("%v: %s", v.status, v.reason)
			}
		})
	}
}

func TestStatesOfAPod(t *testing.T) {
	container := func(state string) string {
		return `"containerStatuses": [{"name": "` + containerName + `", "state": {` + state + `}}]`
	}
	const address = `"podIPs": [{"ip": "10.0.0.2"}], `
	type states struct{ runs, succeeded, failed bool }
	for status, want := range map[string]states{
		``:                                   {},
		`"phase": "Failed"`:                  {failed: true},
		container(`"running": {}`):           {},
		address + container(`"running": {}`): {runs: true},
		address + container(`"waiting": {"reason": "ContainerCreating"}`): {},
		container(`"waiting": {"reason": "ErrImagePull"}`):                {failed: true},
	} {
		var pod corev1.Pod
		try.Must(t, json.Unmarshal([]byte("{"+status+"}"), &pod.Status))
		if got := (states{isRunning(&pod), hasSucceeded(&pod), hasFailed(&pod)}); got != want {
			t.Errorf("%s: %+v", status, got)
		}
	}
}

func TestNodeWithoutAProblem(t *testing.T) {
	for _, conditions := range []string{``, `{"type": "Ready", "status": "True", "message": "kubelet is ready"}`} {
		r := newFakeRun(t, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"status": {"conditions": [%s]}}`, conditions)
		})
		if got := r.readNodeProblem(t.Context(), "n1"); got != "" {
			t.Errorf("%s: %q", conditions, got)
		}
	}
}

func TestWaitForPods(t *testing.T) {
	succeeded := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{}}
	crashed := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 2, Reason: "Error"}}
	for name, c := range map[string]struct {
		first, second *corev1.ContainerState // nil: the pod does not exist
		wantStatus    health.Status
		wantReason    string
	}{
		"both succeeded": {&succeeded, &succeeded, health.OK, ""},
		"one crashed":    {&succeeded, &crashed, health.Critical, "on n2 the container of "},
		"one is missing": {&succeeded, nil, health.Unknown, "was removed by someone else"},
		"one has to wait for the other, which crashed": {&crashed, &corev1.ContainerState{}, health.Critical, "on n1 the container of "},
	} {
		t.Run(name, func(t *testing.T) {
			var list corev1.PodList
			r := newFakeRun(t, func(w http.ResponseWriter, _ *http.Request) { writeJSON(w, list) })
			names := r.podNames(roleClient)
			for i, state := range []*corev1.ContainerState{c.first, c.second} {
				if state != nil {
					pod := r.podObject(podSuffix(roleClient, i), roleClient, r.report.Nodes[i], Task{})
					pod.Spec.NodeName = r.report.Nodes[i]
					pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: containerName, State: *state}}
					list.Items = append(list.Items, *pod)
				}
			}
			v := r.waitForPods(t.Context(), names, hasSucceeded)
			if v.status != c.wantStatus || !strings.HasPrefix(v.reason, c.wantReason) && !strings.HasSuffix(v.reason, c.wantReason) || strings.Contains(v.reason, ";") {
				t.Errorf("%v: %s", v.status, v.reason)
			}
		})
	}
}

// TestPodsAreNeverListed has an API server that does not answer the first list in time, or refuses
// it.
func TestPodsAreNeverListed(t *testing.T) {
	for name, c := range map[string]struct {
		handler    http.HandlerFunc
		wantReason string
	}{
		"hangs": {
			handler:    func(_ http.ResponseWriter, request *http.Request) { <-request.Context().Done() },
			wantReason: "the API server api:6443 did not list the pods: no answer in time",
		},
		"refuses": {
			handler: func(w http.ResponseWriter, _ *http.Request) {
				refuse(w, http.StatusForbidden, "Forbidden", "no permission")
			},
			wantReason: "the API server api:6443 refused to list pods: no permission",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newFakeRun(t, c.handler)
			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
			defer cancel()
			v := r.waitForPods(ctx, r.podNames(roleServer), isScheduled)
			if v.status != health.Unknown || v.reason != c.wantReason {
				t.Errorf("%v: %s", v.status, v.reason)
			}
		})
	}
}
