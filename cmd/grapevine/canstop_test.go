package main

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/canstop"
	"github.com/grapevine-mesh/grapevine/agent/web"
)

func TestCanStop(t *testing.T) {
	yes := startFakeAgent(t, web.CanStopPath, canstop.Answer{CanStop: true, Nodes: []string{"n1"}})
	no := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusServiceUnavailable)
		_ = json.NewEncoder(w).Encode(canstop.Answer{Nodes: []string{"n1"}, Reasons: []canstop.Reason{{Kind: canstop.Degraded, Text: "n2 is cordoned"}, {Kind: canstop.Degraded, Text: "n3 is down"}}})
	}))
	t.Cleanup(no.Close)
	for name, test := range map[string]struct {
		args   []string
		code   int
		output string
	}{
		"yes":                     {[]string{"--url", yes}, 0, "YES: n1"},
		"a no is final":           {[]string{"n1", "--url", no.URL, "--url", yes}, 1, "- n2 is cordoned"},
		"the time is over":        {[]string{"--url", no.URL, "--wait=1ms", "-o", "json"}, 1, `"can_stop": false`},
		"it logs why it waits":    {[]string{"--url", no.URL, "--wait=1s"}, 1, "grapevine: waiting: n3 is down"},
		"a dead agent is skipped": {[]string{"n1", "--url", reserveClosedPort(t), "--url", yes}, 0, "YES"},
		"which node is not clear": {[]string{"--url", yes, "--url", no.URL}, 3, "name the nodes"},
		"another program":         {[]string{"--url", startFakeAgent(t, web.CanStopPath, struct{}{})}, 3, "neither yes nor no"},
		"an empty name":           {[]string{"", "--url", yes}, 3, "not the name of a node"},
	} {
		t.Run(name, func(t *testing.T) {
			code, stdout, stderr := runProgram(t, append([]string{"can-stop"}, test.args...)...)
			if code != test.code || !strings.Contains(stdout+stderr, test.output) {
				t.Errorf("exit code %d, printed\n%s%s\nwant %+v", code, stdout, stderr, test)
			}
		})
	}
}

// Agents of version 0.3.0 need plain names.
func TestCanStopSendsNames(t *testing.T) {
	agent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = json.NewEncoder(w).Encode(canstop.Answer{CanStop: true, Nodes: r.URL.Query()["node"]})
	}))
	t.Cleanup(agent.Close)
	if code, stdout, stderr := runProgram(t, "can-stop", "node/n5\n n6,", "--url", agent.URL); code != 0 || stdout != "YES: n5 and n6 may go down\n" {
		t.Errorf("exit code %d, printed\n%s%s", code, stdout, stderr)
	}
}
