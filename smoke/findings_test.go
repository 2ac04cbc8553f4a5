package smoke

import (
	"encoding/json"
	"net/http"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// TestJudgeClients has two clients, of which the second reaches the service only sometimes, and the
// first not at all.
func TestJudgeClients(t *testing.T) {
	r := newFakeRun(t, http.NotFound)
	r.recordStep(StepRuntime, 10, verdict{})
	r.pods = map[string]*corev1.Pod{}
	for i, service := range []Finding{
		{Step: StepService, Seconds: 4, Problem: "no answer"},
		{Step: StepService, Seconds: 1, Problem: "9 of 10 answers", Partial: true},
	} {
		message, err := json.Marshal(ClientReport{Findings: []Finding{
			{Step: StepTCP, Seconds: 1}, {Step: StepUDP, Seconds: 2, Problem: "lost"}, service, {Step: StepDNS}, {Step: StepAPI},
		}})
		try.Must(t, err)
		terminated := &corev1.ContainerStateTerminated{Message: string(message)}
		r.pods[r.podNames(roleClient)[i]] = &corev1.Pod{Status: corev1.PodStatus{
			ContainerStatuses: []corev1.ContainerStatus{{Name: containerName, State: corev1.ContainerState{Terminated: terminated}}},
		}}
	}
	r.judgeClients()
	for _, want := range []Step{
		{Name: StepRuntime, Status: health.OK, Seconds: 6}, // without the time of the longest step
		{Name: StepTCP, Status: health.OK, Seconds: 1},
		{Name: StepUDP, Status: health.Critical, Seconds: 2, Reason: "from n1 to n2: lost; from n2 to n1: lost", Nodes: []string{"n1", "n2"}},
		{
			Name: StepService, Status: health.Unknown, Seconds: 4, Nodes: []string{"n1", "n2"},
			Reason: "depends on pod-udp, which failed: from n1: no answer; from n2: 9 of 10 answers",
		},
		{Name: StepDNS, Status: health.OK},
	} {
		got := r.report.Step(want.Name)
		if got.Status != want.Status || got.Seconds != want.Seconds || got.Reason != want.Reason || !slices.Equal(got.Nodes, want.Nodes) {
			t.Errorf("got  %+v\nwant %+v", *got, want)
		}
	}
}

func TestClientWithoutReport(t *testing.T) {
	r := newFakeRun(t, http.NotFound)
	r.judgeClients()
	got := r.report.Step(StepRuntime)
	if got.Status != health.Critical || got.Reason != "the client on n1 left no result: its pod no longer exists" {
		t.Errorf("%+v", *got)
	}
}
