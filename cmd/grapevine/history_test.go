package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/web"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestHistoryOfTime(t *testing.T) {
	agent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked, err := history.ParseRange(r.URL.Query(), time.Now(), time.Hour)
		if err != nil {
			t.Error(err)
		}
		_ = printJSON(w, []history.Event{{Span: diagnosis.Span{From: asked.From, To: asked.To}, Kind: history.Missing, Text: "why"}})
	}))
	defer agent.Close()
	for flags, want := range map[string]string{
		"--from=2026-01-01 --to=2026-01-02T18:00": "Incomplete from 2026-01-01 00:00 to 2026-01-02 18:00 UTC: why.",
		"--since=2h --to=2026-01-02T18:00":        "Incomplete from 2026-01-02 16:00 to 2026-01-02 18:00 UTC: why.",
		"--from=2026-01-02 --to=2026-01-01":       "--from must be before --to, but they are 2026-01-02 00:00 and 2026-01-01 00:00 UTC",
		"--since=2h --to=09:00":                   " 07:00 to ",
		"--from=yesterday":                        `"yesterday" is not a time`,
	} {
		_, stdout, stderr := runProgram(t, append([]string{"history", "--url", agent.URL}, strings.Fields(flags)...)...)
		if !strings.Contains(stdout+stderr, want) || strings.Contains(stdout, "Nothing was wrong") {
			t.Errorf("%s: got %q, %q; want %q", flags, stdout, stderr, want)
		}
	}
}

// The argument NODE is the same as --node, and an unknown name is not taken for a healthy node.
func TestHistoryOfNode(t *testing.T) {
	agent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == web.StatusPath:
			_ = printJSON(w, incidentStatus(health.OK))
		case r.URL.Query().Get("node") == "gone":
			_ = printJSON(w, []history.Event{{Kind: history.Cause, Nodes: []string{"gone"}}, {Kind: history.Change, Nodes: []string{"gone"}}})
		default:
			fmt.Fprint(w, "[]")
		}
	}))
	defer agent.Close()
	for _, command := range []string{"history", "changes"} {
		for node, wantError := range map[string]string{
			"gone": "",
			"n2":   "",
			"n3":   "grapevine: n1 knows no node \"n3\" (did you mean n1 or n2?); grapevine members lists them\n",
		} {
			_, want, _ := runProgram(t, command, "--url", agent.URL, "--node", node)
			code, got, stderr := runProgram(t, command, node, "--url", agent.URL)
			if code != 0 || got != want || stderr != wantError || strings.Contains(got, "gone") != (node == "gone") {
				t.Errorf("%s %s: exit code %d, printed %q and %q; want %q and %q", command, node, code, got, stderr, want, wantError)
			}
		}
	}
}

// Reading a large history takes longer than the status may.
func TestHistoryOfSlowAgent(t *testing.T) {
	agent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		time.Sleep(requestTimeout + 200*time.Millisecond)
		fmt.Fprint(w, "[]")
	}))
	defer agent.Close()
	if code, stdout, stderr := runProgram(t, "history", "--url", agent.URL); code != 0 {
		t.Errorf("exit code %d: %s%s", code, stdout, stderr)
	}
}
