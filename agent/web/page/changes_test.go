package page

import (
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

func TestPagesShowErrorsChangesAndSetupAsText(t *testing.T) {
	now := time.Now()
	in := Input{Cluster: clusterview.View{Self: "a", Time: now, Complete: true}, Report: &NodeReport{Facts: nodeFacts{Pods: new(23)}}}
	for _, name := range []string{"a", "b"} {
		facts := health.Facts{
			{Name: health.Setup, Subject: "taints taints", Value: "gpu:NoSchedule"},
			{Name: health.Setup, Subject: "version kubelet", Value: "<" + name + ">"},
		}
		in.Cluster.Nodes = append(in.Cluster.Nodes, clusterview.Node{Name: name, Up: true, OK: 1, Snapshot: &health.Snapshot{Facts: facts}})
	}
	in.Status = diagnosis.Observe(in.Cluster)
	made := change.Change{Key: change.ParseKey("manifest <x>"), What: "edited"}
	hints := diagnosis.Hints{Changes: []diagnosis.ChangeHint{{Change: made, Nodes: []string{"a"}}}}
	in.Status.Causes = []diagnosis.Cause{{Group: diagnosis.Group{Nodes: []string{"a"}, Since: now, Hints: hints}}}
	in.Status.Causes[0].Log = &diagnosis.LastError{LogLine: health.LogLine{Source: "<unit>", Text: "<script>"}, Node: "a"}
	at := now.Add(-time.Minute)
	in.Past = []history.Event{{Span: diagnosis.Span{From: at, To: at}, Kind: history.Change, Nodes: []string{"a"}, Text: "<y>"}}

	for want, asked := range map[string]Request{
		"&lt;x&gt;":      {View: ClusterView},
		"&lt;unit&gt;":   {View: ClusterView},
		"&lt;script&gt;": {View: ClusterView},
		"&lt;y&gt;":      {View: HistoryView, Query: history.Query{From: now.Add(-time.Hour), To: now}},
		"&lt;b&gt;":      {View: DifferencesView},
		"&lt;a&gt;":      {View: NodeView, OnlyNode: "a"},
		"<dd>23</dd>":    {View: NodeView, OnlyNode: "a"},
		"gpu:NoSchedule": {View: NodeView, OnlyNode: "a"},
	} {
		if html, err := HTML(asked, in); err != nil || !strings.Contains(string(html), want) {
			t.Errorf("the page %s lacks %s: %v", asked.View, want, err)
		}
	}
	if got := Text(Request{View: ClusterView}, in); !strings.Contains(got, "Changed:   <x>") {
		t.Errorf("the text lacks the change:\n%s", got)
	}
}

func TestHistoryAsTextHasTheEvidence(t *testing.T) {
	span := diagnosis.Span{Status: health.Critical, From: noon.Add(-30 * time.Minute), To: noon.Add(-20 * time.Minute)}
	logged := &diagnosis.LastError{LogLine: health.LogLine{Source: "etcd.log", Text: "flag provided but not defined: -quota-bytes"}, Node: "a"}
	asked := Request{View: HistoryView, Query: history.Query{From: noon.Add(-time.Hour), To: noon}}
	for _, kind := range []string{history.Cause, history.Group} {
		event := history.Event{Span: span, Kind: kind, Check: "etcd", Nodes: []string{"a"}, Text: "etcd is down", Log: logged}
		got := Text(asked, Input{Status: diagnosis.Status{Time: noon}, Past: []history.Event{event}})
		if !strings.HasSuffix(got, "etcd is down  a\n  Error:     flag provided but not defined: -quota-bytes (in etcd.log on a)\n") {
			t.Errorf("%s:\n%s", kind, got)
		}
	}
}

// The navigation leads to the changes also if there are none. A page about one check has left them out.
func TestNavigationLeadsToChangesAndDifferences(t *testing.T) {
	for check, hasChanges := range map[string]bool{"": true, "etcd": false} {
		asked := Request{View: HistoryView, Query: history.Query{From: noon.Add(-time.Hour), To: noon, Check: check}}
		html, err := HTML(asked, Input{Status: diagnosis.Status{Time: noon}})
		if err != nil {
			t.Fatal(err)
		}
		for part, want := range map[string]bool{
			`<a href="history#changes">Changes</a>`: true,
			`<a href="differences">Differences</a>`: true,
			`id="changes"`:                          hasChanges,
			"No change is recorded":                 hasChanges,
		} {
			if strings.Contains(string(html), part) != want {
				t.Errorf("check %q: %s is there: %v", check, part, !want)
			}
		}
	}
}
