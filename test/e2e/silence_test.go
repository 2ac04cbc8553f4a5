package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/released"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// A silence outlasts the node on which it was made and a crash of all that know it, beside an agent of version 0.3.0.
func TestSilence(t *testing.T) {
	t.Parallel()
	options := withoutRuntime(t)
	options.Name = "broken"
	options.Binary = released.BuildVersion(t, "0.3.0").Program
	broken := real.NeedAgent(t, options)
	start := func(name string) *real.Agent {
		return real.NeedAgent(t, real.AgentOptions{Name: name, Checks: []string{"mesh"}, Join: []string{broken.Gossip}})
	}
	first := start("first")
	second := start("second")
	awaitMesh(t, broken, first, second)
	awaitSilence(t, first, "")

	output, code := grapevine(t, "silence", "cri", "--node=broken", "--reason=<b>new</b> runtime", "--url", first.URL)
	if code != 0 || !strings.Contains(output, "It matches: ") || !strings.Contains(output, "upgrade broken.") {
		t.Fatalf("exit code %d: %s", code, output)
	}
	awaitSilence(t, second, "<b>new</b> runtime")
	awaitSilence(t, broken, "")
	try.Must(t, expectGauge(t.Context(), second, "grapevine_cause_silenced", labels{"cause": "cri", "node": "broken"}, 1))
	if output, code := grapevine(t, "status", "--url", second.URL); code != 2 || !strings.Contains(output, "\nSilenced:  cri on broken, until ") {
		t.Errorf("exit code %d: %s", code, output)
	}
	if output, _ := grapevine(t, "silence", "--url", second.URL); !strings.Contains(output, "<b>new</b> runtime") {
		t.Errorf("the list is: %s", output)
	}

	poll.Until(t, "the second agent has saved the silence", func(context.Context) error {
		_, err := os.Stat(filepath.Join(second.Storage, "silences.json"))
		return err
	})
	try.Must(t, first.Kill())
	try.Must(t, second.Kill())
	try.Must(t, second.Start(t.Context()))
	third := start("third")
	awaitSilence(t, third, "<b>new</b> runtime")

	if _, code := grapevine(t, "silence", "cri", "--end", "--url", third.URL); code != 0 {
		t.Fatalf("exit code %d", code)
	}
	awaitSilence(t, second, "")
}

// awaitSilence waits until an agent has the cause cri, with a silence for this reason or without one.
func awaitSilence(t *testing.T, agent *real.Agent, reason string) {
	t.Helper()
	poll.Until(t, fmt.Sprintf("%s has cri with the silence %q", agent.Name, reason), func(ctx context.Context) error {
		status, err := requestJSON[diagnosis.Status](ctx, agent.URL+"/api/v1/status")
		if err != nil {
			return err
		}
		for _, c := range status.Causes {
			got := ""
			for _, s := range c.Silences {
				got += s.Reason
			}
			if c.ID == "cri" && got == reason {
				return nil
			}
		}
		return fmt.Errorf("the causes are %+v", status.Causes)
	})
}
