package main

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/web"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// complete returns what shells offer after these words.
func complete(t *testing.T, words ...string) []string {
	t.Helper()
	code, stdout, _ := runProgram(t, append([]string{"__completeNoDesc"}, words...)...)
	offered := strings.Fields(stdout)
	if code != 0 || len(offered) == 0 {
		t.Fatalf("%q: exit code %d, printed %s", words, code, stdout)
	}
	return offered[:len(offered)-1] // the last line is for the script
}

func TestCompletion(t *testing.T) {
	status := incidentStatus(health.Critical)
	status.Nodes[1].Web = "10.0.0.2:9797"
	agent := "--url=" + startFakeAgent(t, web.StatusPath, status)
	for _, test := range []struct {
		words []string
		want  string
	}{
		{[]string{"sta"}, "status"},
		{[]string{"status", "--wa"}, "--watch"},
		{[]string{"check", ""}, "host-network"},
		{[]string{"history", "--check", ""}, "etcd"},
		{[]string{"runbook", ""}, "full-disk"},
		{[]string{"status", agent, ""}, "n2"},
		{[]string{"changes", agent, ""}, "n2"},
		{[]string{"history", agent, "--node", ""}, "n2"},
		{[]string{"forget", agent, ""}, "n2"},
		{[]string{"members", agent, "--url", ""}, "10.0.0.2:9797"},
		{[]string{"status", "--output", ""}, "json"},
	} {
		if got := complete(t, test.words...); !slices.Contains(got, test.want) {
			t.Errorf("%q: got %q, want %s", test.words, got, test.want)
		}
	}
	if got := complete(t, "status", "--url="+reserveClosedPort(t), ""); len(got) > 0 {
		t.Errorf("without an agent: got %q", got)
	}
}

// The packages have these scripts.
func TestCompletionScripts(t *testing.T) {
	for _, shell := range []string{"bash", "zsh", "fish"} {
		code, script, stderr := runProgram(t, "completion", shell)
		if code != 0 || stderr != "" || !strings.Contains(script, "__complete") {
			t.Errorf("%s: exit code %d, stderr %s", shell, code, stderr)
		}
		path, err := exec.LookPath(shell)
		if err != nil {
			continue // only bash is on most machines
		}
		check := exec.Command(path, "-n")
		check.Stdin = strings.NewReader(script)
		if output, err := check.CombinedOutput(); err != nil {
			t.Errorf("%s: %v: %s", shell, err, output)
		}
	}
}
