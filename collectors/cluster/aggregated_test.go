package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestPodBehindAggregatedAPI(t *testing.T) {
	const api = `{"metadata": {"name": "v1.a"}, "spec": {"service": {"namespace": "system", "name": "a"}},
		"status": {"conditions": [{"type": "Available", "status": "False", "reason": "Failed", "lastTransitionTime": ` + atNoon + `}]}}`
	for conditions, want := range map[string]struct {
		form        fault.Form
		pod, blames string
	}{
		`"ready": false`:                      {fault.UnreadyPods, "a-0", "[pods system/a-0 kubelet n2 overlay n2]"},
		`"ready": true`:                       {"", "", "[kubelet n2 overlay n2]"},
		`"ready": false, "terminating": true`: {"", "", "[kubelet n2 overlay n2]"},
	} {
		slice := `{"endpoints": [{"nodeName": "n2", "targetRef": {"kind": "Pod", "name": "a-0"}, "conditions": {` + conditions + `}}]}`
		server := serve(t, &generated{objects: map[string][]string{"apiservices": {api}, "endpointslices": {slice}}})
		got := startAgent(t, emptyNode(t), server.kubeconfig, noon.Add(time.Hour)).runs(t, 1).Expect("v1.a", health.Critical, want.pod)
		if got.Form != want.form || got.Names[fault.PodBlank] != want.pod || fmt.Sprint(got.Blames) != want.blames || !got.IfBroken {
			t.Errorf("%s: got %+v", conditions, got.Result)
		}
	}
}
