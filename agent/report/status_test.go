package report_test

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func atMinute(minute int) time.Time { return time.Date(2026, 5, 1, 12, minute, 0, 0, time.UTC) }

// Who reads this at night has to find out what to do from the first lines.
func TestTextOfLostQuorum(t *testing.T) {
	data, err := os.ReadFile("../diagnosis/testdata/quorum-lost.json")
	if err != nil {
		t.Fatal(err)
	}
	var s diagnosis.Status
	if err := json.Unmarshal(data, &s); err != nil {
		t.Fatal(err)
	}
	engine := diagnosis.New(collectors.Faults())
	engine.Diagnose(&s)
	text := report.Text(&s)
	for _, want := range []string{
		"CAUSE: etcd has lost its quorum: 1 of 3 members is reachable\nDetails:   etcd member etcd-1 at 127.0.0.1:23981 does not respond; etcd member etcd-2 at 127.0.0.1:28884 does not respond\n",
		"\nOn node-2 and node-3 since 18:50:54 UTC (58 s). Until more than half",
		"\n1. On node-2 and node-3, together: Start etcd.\n     crictl stop $(crictl ps -q --name '^kube-apiserver$'); systemctl restart kubelet\n",
		"etcd member etcd-1 at 127.0.0.1:23981 does not respond (and 1 more like it)  node-2, node-3\n",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("lacks\n%s\n%s", want, text)
		}
	}
	if nodes := s.Causes[0].NodesToCheck(); len(nodes) != 1 {
		t.Errorf("%d alerts", len(nodes))
	}

	// One member had been down for a minute when the node of another one died.
	s.Problems = slices.DeleteFunc(s.Problems, func(p diagnosis.Problem) bool { return p.Node == "node-3" })
	for i := range s.Problems {
		if p := &s.Problems[i]; p.Node == "node-2" {
			p.Began = p.Began.Add(-time.Minute)
		}
	}
	diagnosis.New(collectors.Faults()).Diagnose(&s)
	if text := report.Text(&s); !strings.Contains(text, " since 18:50:56 UTC") {
		t.Error(text)
	}
}

// What has no known cause still has a remedy, details and a runbook.
func TestTextLeadsToDetails(t *testing.T) {
	s := diagnosis.Status{Node: "a", Time: atMinute(1), Problems: []diagnosis.Problem{
		{Node: "a", Result: health.Result{Check: "textfile", Subject: "backup.prom", Status: health.Warning, Reason: "backup.prom is old: it was written 2 days ago", Since: atMinute(0)}},
	}}
	diagnosis.New(collectors.Faults()).Diagnose(&s)
	text := report.Text(&s)
	if !strings.Contains(text, "\n  On a: Look at the job that writes backup.prom") ||
		!strings.Contains(text, "\n  More: grapevine status a; grapevine runbook textfile\n") {
		t.Error(text)
	}

	s.Problems = []diagnosis.Problem{{Node: "a", Result: health.Result{Check: "smoke", Subject: "dns", Status: health.Critical, Reason: "no answer", Since: atMinute(0)}}}
	diagnosis.New(collectors.Faults()).Diagnose(&s)
	if len(s.Causes) != 1 || s.Causes[0].Runbook != "smoke" { // a symptom is named if nothing better is known
		t.Errorf("%+v", s.Causes)
	}
}

// Names and reasons come from other nodes.
func TestTextHasNoControlCharacters(t *testing.T) {
	s := diagnosis.Status{Node: "a", Time: atMinute(1), Problems: []diagnosis.Problem{
		{Node: "a\x1b[2J", Result: health.Result{Check: "kubelet", Subject: "healthz\r", Status: health.Critical, Reason: "fails\nOK: nothing is wrong\x1b[1A", Since: atMinute(0)}},
	}}
	diagnosis.New(collectors.Faults()).Diagnose(&s)
	if text := report.Text(&s) + report.ResultsText(&s); strings.ContainsAny(text, "\x1b\r") || strings.Contains(text, "\nOK") {
		t.Errorf("%q", text)
	}
}
