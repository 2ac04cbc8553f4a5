package agent

import (
	"context"
	"errors"
	"slices"

	"github.com/grapevine-mesh/grapevine/agent/notify/alert"
	"github.com/grapevine-mesh/grapevine/collectors/check"
)

// hasReceivers reports whether the agent sends notifications.
func (c *Config) hasReceivers() bool {
	return len(c.Webhook.Targets) > 0 || len(c.Webhook.Monitors) > 0 || len(c.Alertmanager.URLs) > 0
}

// receivers returns the state of all webhooks, monitors and Alertmanagers and of Kubernetes, for the check notifications.
func (a *Agent) receivers() (all []check.Receiver) {
	for _, d := range slices.Concat(a.webhooks.Deliveries(), a.alerts.Deliveries()) {
		all = append(all, check.Receiver{Name: d.Receiver, Failure: d.Failure})
	}
	failures := a.reporter.Failures()
	if a.cfg.Kubernetes.NodeConditions {
		all = append(all, check.Receiver{Name: "node conditions", Failure: failures.Conditions, IsKubernetes: true})
	}
	if a.cfg.Kubernetes.HasEvents() {
		all = append(all, check.Receiver{Name: "events", Failure: failures.Events, IsKubernetes: true})
	}
	return all
}

// sendTestMessage sends a test message to all webhooks and Alertmanagers, and a heartbeat to all monitors.
func (a *Agent) sendTestMessage(ctx context.Context) ([]alert.Delivery, error) {
	if !a.cfg.hasReceivers() {
		return nil, errors.New("it has no receiver: set --webhook.url, --alertmanager.url or --heartbeat.url, or the value webhooks or heartbeats of the Helm chart")
	}
	if !a.sendingTest.TryLock() {
		return nil, errors.New("it is still sending another test message: try again")
	}
	defer a.sendingTest.Unlock()
	return slices.Concat(a.webhooks.SendTest(ctx), a.alerts.SendTest(ctx)), nil
}
