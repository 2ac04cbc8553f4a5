package main

import (
	"strings"
	"testing"
)

func TestAgentLacksTheCommandsOfTheClient(t *testing.T) {
	for line, want := range map[string]bool{"": true, "why pod/a": true, "agent --help-man": true, "agent --node.name=a": false} {
		cmd, _, _ := rootCommandFor(strings.Fields(line)).Find([]string{"why"})
		if got := cmd.Name() == "why"; got != want {
			t.Errorf("%q: has the command why: %v", line, got)
		}
	}
}
