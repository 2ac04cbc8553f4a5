package blamedlog

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

func TestBlamedNodeReadsItsLog(t *testing.T) {
	now := time.Now()
	logOf := func(line string) (log string) {
		for age := 60 * time.Second; age > 0; age -= 15 * time.Second {
			log += now.Add(-age).UTC().Format(time.RFC3339Nano) + " stderr F " + line + "\n"
		}
		return log
	}
	scrapeError := logOf(`E0102 12:00:00.000000       1 scraper.go:149] "Failed to scrape node" err="x509: cannot validate certificate" password=hunter2hunter2`)
	files := checktest.Node(t, map[string]string{
		"/var/log/pods/kube-system_metrics-0_1/c/0.log": scrapeError,
		"/etc/kubernetes/manifests/etcd.yaml":           "spec: {containers: [{command: [etcd]}]}",
		"/var/log/pods/shop_web-0_2/c/0.log":            scrapeError,
		"/var/log/pods/kube-system_etcd-n2_3/etcd/0.log": logOf(
			`{"level":"warn","msg":"rejected connection on peer endpoint","error":"tls: failed to verify certificate: x509: certificate has expired"}`),
	}).Files
	api := func(form fault.Form, pod, node string) health.Result {
		return health.Result{Fault: fault.AggregatedAPI, Form: form, Blames: []fault.Suspect{{Fault: fault.Pods, Where: pod}, {Fault: fault.Kubelet, Where: node}}}
	}
	etcd := func(address, purpose string) health.Result {
		return health.Result{Fault: fault.EtcdQuorum, Blames: []fault.Suspect{{Fault: fault.Etcd, Where: address}}, Names: fault.Names{fault.EtcdPurposeBlank: purpose}}
	}
	for name, tc := range map[string]struct {
		problem health.Result
		want    string // empty: no line
	}{
		"the pod behind an API":       {api(fault.UnreadyPods, "kube-system/metrics-0", "n2"), "cannot validate certificate"},
		"a member that peers miss":    {etcd("10.0.0.2:2380", ""), "certificate has expired"},
		"another member":              {problem: etcd("10.0.0.3:2380", "")},
		"a member of another etcd":    {problem: etcd("10.0.0.2:2382", "events")},
		"a pod on another node":       {problem: api(fault.UnreadyPods, "kube-system/metrics-0", "n3")},
		"a form that declares no log": {problem: api("", "kube-system/metrics-0", "n2")},
		"an application":              {problem: api(fault.UnreadyPods, "shop/web-0", "n2")},
		"a pattern as the name":       {problem: api(fault.UnreadyPods, "kube-system/*", "n2")},
	} {
		t.Run(name, func(t *testing.T) {
			tc.problem.Status = health.Warning
			tc.problem.Since = now.Add(-30 * time.Second)
			view := viewWith(now, tc.problem)
			reader := NewReader(files, collectors.Faults(), func() clusterview.View { return view })
			reader.Update(t.Context())
			view.Nodes[1].Snapshot.Facts = reader.Facts()

			lines := In(&view).For(&tc.problem)
			if tc.want == "" {
				if len(reader.Facts()) > 0 {
					t.Errorf("it publishes %v", reader.Facts())
				}
				return
			}
			if len(lines) != 1 || lines[0].Node != "n2" || !strings.Contains(lines[0].Text, tc.want) || strings.Contains(lines[0].Text, "hunter2") {
				t.Errorf("got %+v", lines)
			}
			view.Nodes[1].Up = false
			if lines := In(&view); lines != nil {
				t.Errorf("a node that is down has %v", lines)
			}
			view.Nodes[0].Snapshot.Results = nil
			if reader.Update(t.Context()); len(reader.Facts()) > 0 {
				t.Errorf("after the problem it publishes %v", reader.Facts())
			}
		})
	}
}

func TestSearchesAreLimited(t *testing.T) {
	var problems []health.Result
	for i := range 4 * maxSearches { // each is reported twice
		blames := []fault.Suspect{{Fault: fault.KubeletAccess, Where: "n2"}}
		problems = append(problems, health.Result{Status: health.Critical, Fault: fault.KubeletAccess, Form: fault.NoCertificate, Subject: fmt.Sprint(i / 2), Blames: blames})
	}
	view := viewWith(time.Now(), problems...)
	searches := NewReader(checktest.Node(t, nil).Files, collectors.Faults(), nil).findSearches(&view)
	if len(searches) != maxSearches || searches[0].factSubject == searches[1].factSubject {
		t.Errorf("got %+v", searches)
	}
}

// viewWith returns what n2 sees when n1 reports problems.
func viewWith(now time.Time, problems ...health.Result) clusterview.View {
	return clusterview.View{Self: "n2", Time: now, Nodes: []clusterview.Node{
		{Name: "n1", Up: true, Snapshot: &health.Snapshot{Results: problems}},
		{Name: "n2", Up: true, Snapshot: &health.Snapshot{}, Member: clusterview.Member{Gossip: "10.0.0.2:7996"}},
	}}
}
