package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/agent/notify/alert"
	"github.com/grapevine-mesh/grapevine/agent/web"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// testMessageTimeout is longer than the agent waits for its receivers.
const testMessageTimeout = 30 * time.Second

func testMessageCommand() *cobra.Command {
	c := client{timeout: testMessageTimeout}
	cmd := &cobra.Command{
		Use:   "test-message",
		Short: "Send a test message to all webhooks and Alertmanagers",
		Long: `Make the agent of this node send a test message to each of its webhooks and
Alertmanagers, and a heartbeat to each monitor, and print what they answer.

The exit code is 0 if all accept it, 2 if one does not, and 3 if nothing was
sent.`,
		GroupID: groupNode,
		Args:    noArgs,
		RunE: runs(func(ctx context.Context, stdout, _ io.Writer) (int, error) {
			var deliveries []alert.Delivery
			err := c.ask(ctx, http.MethodPost, web.TestMessagePath, func(body []byte) error { return json.Unmarshal(body, &deliveries) })
			if err != nil {
				return 0, err
			}
			return int(printDeliveries(stdout, deliveries)), nil
		}),
	}
	c.addFlags(cmd)
	return cmd
}

// printDeliveries prints a line for each receiver, and returns the worst status.
func printDeliveries(stdout io.Writer, deliveries []alert.Delivery) health.Status {
	worst := health.OK
	for _, d := range deliveries {
		name := d.Receiver
		if d.Format != "" {
			name += " (format " + d.Format + ")"
		}
		if d.Failure == "" {
			fmt.Fprintf(stdout, "OK      %s\n", name)
			continue
		}
		worst = health.Critical
		fmt.Fprintf(stdout, "FAILED  %s: %v\n", name, &alert.Failure{Reason: d.Failure, Answer: d.Answer})
	}
	return worst
}
