package main

import (
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/web"
)

func TestSilenceMistakes(t *testing.T) {
	const help = "; see grapevine silence --help"
	old := startFakeAgent(t, web.StatusPath, diagnosis.Status{Node: "node-1", Time: time.Now(), Nodes: []diagnosis.Node{{Node: "node-1"}}})
	for args, want := range map[string]string{
		"ful-disk --reason=x":         `"ful-disk" is no cause, fault or check (did you mean full-disk?); grapevine runbook lists the names`,
		"cri --node=node1 --reason=x": `node-1 knows no node "node1" (did you mean node-1?); grapevine members lists them`,
		"--node=node-1":               "WHAT is missing: name a fault, a check or a cause, or all together with --node" + help,
		"list":                        "to list the silences, give no argument" + help,
		"cri --end --for=1h":          "--end takes neither --for nor --reason" + help,
		"cri --reason=x":              "the agent at " + old + " does not know this command: upgrade it",
	} {
		code, stdout, stderr := runProgram(t, append([]string{"silence", "--url", old}, strings.Fields(args)...)...)
		if code != 3 || stdout != "" || stderr != "grapevine: "+want+"\n" {
			t.Errorf("%s: exit code %d, %q and %q, want %q", args, code, stdout, stderr, want)
		}
	}
}

// An agent of version 0.3.0 does not know what is silenced in its cluster.
func TestOldAgentListsNoSilences(t *testing.T) {
	old := startFakeAgent(t, web.StatusPath, diagnosis.Status{Node: "node-1", Time: time.Now()})
	code, stdout, _ := runProgram(t, "silence", "--url", old)
	if want := "UNKNOWN  the agent at " + old + " does not know this command: upgrade it\n"; code != 3 || stdout != want {
		t.Errorf("exit code %d and %q, want 3 and %q", code, stdout, want)
	}
}
