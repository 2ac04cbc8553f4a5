package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/real"
)

// Three agents see the same cause, and one message appears in a chat. The agent that has sent it stops, and another one
// tells the end.
func TestMessageInChat(t *testing.T) {
	t.Parallel()
	chat := real.NeedChat(t)
	failing := filepath.Join(t.TempDir(), "failing")
	var agents []*real.Agent
	var join []string
	for i := range 3 {
		options := real.AgentOptions{
			Name:   nodeName(i),
			Join:   join,
			Checks: []string{"custom"},
			Env:    append(os.Environ(), "GRAPEVINE_WEBHOOK_URL="+chat.URL),
		}
		if i == 1 { // not the node that sends first
			options.Config = fmt.Sprintf(`
checks:
  custom:
    checks:
      - {name: backup, interval: 1s, script: {path: /bin/sh, args: [-c, "test ! -e %s || exit 2"]}}
`, failing)
		}
		agent := real.NeedAgent(t, options)
		agents = append(agents, agent)
		join = []string{agent.Gossip}
	}
	expectMessage := func(what, status string) {
		t.Helper()
		poll.Until(t, what, func(context.Context) error {
			select {
			case message := <-chat.Messages:
				if !strings.HasPrefix(message, status+": ") || !strings.Contains(message, "backup") {
					t.Errorf("%s: %s", what, message)
				}
				return nil
			default:
				return errors.New("no message")
			}
		})
	}

	if err := os.WriteFile(failing, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	expectMessage("a message says that the check fails", "firing")
	var senders []*real.Agent
	poll.Until(t, "one agent logs that it has sent the message", func(context.Context) error { // the chat may have it before
		senders = slices.DeleteFunc(slices.Clone(agents), func(a *real.Agent) bool { return !strings.Contains(a.Log(), "message sent") })
		if len(senders) != 1 {
			return fmt.Errorf("%d agents have logged it", len(senders))
		}
		return nil
	})
	other := agents[(slices.Index(agents, senders[0])+1)%len(agents)]
	poll.Until(t, "another agent knows what the chat has been told", func(ctx context.Context) error {
		return expectGauge(ctx, other, "grapevine_webhook_told", labels{"node": other.Name, "status": "firing"}, 1)
	})
	if err := senders[0].Stop(); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(failing); err != nil {
		t.Fatal(err)
	}
	expectMessage("a message says that it works again", "resolved")
	if len(chat.Messages) > 0 {
		t.Errorf("another message: %s", <-chat.Messages)
	}
}

// The URLs of webhooks often have a token, so only a Secret has them.
func TestChartHidesWebhooks(t *testing.T) {
	program := need.Cluster(t, "helm")
	const token = "hooks/token-1234"
	manifests, err := exec.CommandContext(t.Context(), program, "template", "grapevine", chart,
		"--set=webhooks={http://a/"+token+",http://b}").Output()
	if err != nil {
		t.Fatal(err)
	}
	const urls = "urls: aHR0cDovL2EvaG9va3MvdG9rZW4tMTIzNApodHRwOi8vYg==" // http://a/hooks/token-1234, line break, http://b
	if text := string(manifests); strings.Contains(text, token) || !strings.Contains(text, urls) {
		t.Errorf("the manifests have a URL outside of the Secret, or the Secret does not have %s", urls)
	}
}
