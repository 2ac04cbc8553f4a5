package web

import (
	"net/url"
	"strings"
	"testing"
)

// The link of a problem selects exactly its nodes, and their names can be used in a shell.
func TestNames(t *testing.T) {
	cfg, _ := testConfig()
	a := loadStatus(t, "thousand-nodes")
	cfg.Diagnosis = a
	h := newHandler(cfg)
	for i := range a.status.Causes {
		cause := &a.status.Causes[i]
		names := strings.Fields(request(h, "GET", "/names?filter="+url.QueryEscape("problem:"+strings.ReplaceAll(cause.ID, " ", "_"))).Body.String())
		if len(names) != len(cause.Nodes) {
			t.Errorf("%s: %d names of %d nodes", cause.ID, len(names), len(cause.Nodes))
		}
	}
	for filter, want := range map[string]int{"": 1000, "a-001": 1, "eu-1b critical": 38, "problem:": 0, "nobody": 0} {
		if names := strings.Fields(request(h, "GET", "/names?filter="+url.QueryEscape(filter)).Body.String()); len(names) != want {
			t.Errorf("%q: %d names, want %d", filter, len(names), want)
		}
	}
}

func TestRunbookIndex(t *testing.T) {
	text := readPage(t, getAsBrowser(t, loadStatus(t, "slow-disk"), "/runbooks/"))
	for _, want := range []string{"etcd-disk critical The disk below etcd is slow or fails", "GrapevineAbsent Prometheus receives no results from any agent of the cluster"} {
		if !strings.Contains(text, want) {
			t.Errorf("lacks %q: %s", want, text)
		}
	}
}
