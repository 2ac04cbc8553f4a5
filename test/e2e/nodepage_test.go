package e2e

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/test/real"
)

// queueConfig has a check with a measured value and its limit.
const queueConfig = `
checks:
  custom:
    checks:
      - name: mail
        interval: 2s
        script: {path: /bin/sh, args: [-c, "echo 'OK | queue=7'"], thresholds: {queue: {warning: 10}}}
`

// The page of a node has its measured values, also if another node shows it.
func TestMeasuredValuesOfAnotherNode(t *testing.T) {
	t.Parallel()
	asked := real.NeedAgent(t, real.AgentOptions{Name: "node-1", Checks: []string{"mesh"}, ExtraArgs: []string{"--path.rootfs=" + newControlPlaneFiles(t)}})
	real.NeedAgent(t, real.AgentOptions{
		Name:      "node-2",
		Join:      []string{asked.Gossip},
		Checks:    []string{"custom"},
		Config:    queueConfig,
		ExtraArgs: []string{"--path.rootfs=" + newControlPlaneFiles(t)},
	})
	poll.Until(t, "the page has the length of the queue", func(ctx context.Context) error {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, asked.URL+"/?node=node-2", nil)
		if err != nil {
			return err
		}
		req.Header.Set("Accept", "text/html")
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return err
		}
		defer func() { _ = resp.Body.Close() }()
		page, err := io.ReadAll(resp.Body)
		if err == nil && !strings.Contains(string(page), `<span class="what">queue</span><span class="now">7</span><span class="limit">10</span>`) {
			return fmt.Errorf("it has %s", page)
		}
		if err == nil && !strings.Contains(string(page), "is a control plane node, but its check apiserver is off") {
			return fmt.Errorf("it does not say whether the node may go down: %s", page)
		}
		return err
	})
	poll.Until(t, "grapevine status has it, too", func(context.Context) error {
		if output, _ := grapevine(t, "status", "node-2", "--url", asked.URL); !strings.Contains(output, "queue 7 (limit 10)") {
			return fmt.Errorf("it prints %s", output)
		}
		return nil
	})
}
