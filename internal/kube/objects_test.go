package kube

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestStateOfNode(t *testing.T) {
	const ready = `"status": {"conditions": [{"type": "DiskPressure", "status": "False"}, {"type": "Ready", "status": "True"}]}`
	for object, want := range map[string]string{
		``:    "not ready",
		ready: "ready",
		`"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}`:                "not ready",
		ready + `, "spec": {"unschedulable": true}`:                                         "cordoned",
		`"spec": {"unschedulable": true, "taints": [{"key": "karpenter.sh/disrupted"}]}`:    "being removed",
		`"metadata": {"deletionTimestamp": "2026-01-01T12:00:00Z"}`:                         "being removed",
		`"metadata": {"labels": {"kubernetes.io/os": "windows"}}`:                           "Windows",
		`"metadata": {"labels": {"type": "virtual-kubelet"}}`:                               "virtual",
		`"metadata": {"labels": {"type": "kwok"}}`:                                          "virtual",
		`"metadata": {"labels": {"eks.amazonaws.com/compute-type": "fargate"}}`:             "virtual",
		`"metadata": {"labels": {"eks.amazonaws.com/compute-type": "auto", "type": "gpu"}}`: "not ready",
	} {
		node, err := openServer(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{"+object+"}") }).Node(t.Context(), "n1")
		try.Must(t, err)
		if got := StateOf(node).String(); got != want {
			t.Errorf("%s is %s, want %s", object, got, want)
		}
	}
}

func TestEventsAreSortedByAnyOfTheirTimes(t *testing.T) {
	client := openServer(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/api/v1/namespaces/shop/events" || r.FormValue("fieldSelector") != "involvedObject.uid=u1" {
			t.Errorf("request for %s", r.URL)
		}
		fmt.Fprint(w, `{"items": [
			{"reason": "d", "lastTimestamp": "2026-01-04T00:00:00Z", "metadata": {"creationTimestamp": "2026-01-01T00:00:00Z"}},
			{"reason": "c", "eventTime": "2026-01-03T00:00:00.000000Z"},
			{"reason": "b", "metadata": {"creationTimestamp": "2026-01-02T00:00:00Z"}},
			{"reason": "a", "lastTimestamp": "2026-01-01T00:00:00Z"}]}`)
	})
	events, err := client.EventsOf(t.Context(), "shop", "u1")
	try.Must(t, err)
	got := ""
	for _, event := range events {
		got += event.Reason
	}
	if got != "abcd" {
		t.Error(got)
	}
}
