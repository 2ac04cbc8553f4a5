// Package notifications reports webhooks, Alertmanagers and API servers that do not accept the messages of this agent.
package notifications

import (
	"context"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// Check is the declaration.
var Check = check.Check{
	Name:     "notifications",
	Measures: "whether webhooks, monitors of heartbeats, Alertmanagers and Kubernetes have accepted the last message of this node",
	Why:      "Notifications about incidents do not arrive while the receiver refuses messages.",
	Subject:  "`webhook`, `monitor` or `Alertmanager`, and its host; `node conditions`; `events`",
	Faults:   []*check.Fault{fault.NotificationsKind},
	Metrics:  check.MetricsOf("notifications"),
	Settings: func() check.Settings {
		// A run sends nothing, so a second one would confirm nothing.
		return &settings{check.Timing{Interval: 5 * time.Second, Timeout: time.Second, FailureThreshold: 1, SuccessThreshold: 1}}
	},
}

type settings struct {
	check.Timing `yaml:",inline"`
}

// Start needs an agent that has receivers.
func (*settings) Start(env *check.Env) (check.Run, error) {
	if env.Receivers == nil {
		return nil, check.NeedsAgent
	}
	if len(env.Receivers()) == 0 {
		return nil, check.Absent("none of --webhook.url, --heartbeat.url and --alertmanager.url is set")
	}
	return func(_ context.Context, r *check.Report) error {
		for _, receiver := range env.Receivers() {
			subject := r.About(receiver.Name, receiver.Name)
			switch {
			case receiver.Failure == "":
				subject.Note("has no failed delivery")
			case receiver.IsKubernetes:
				subject.Warning("are not all written to Kubernetes: %s", receiver.Failure).Is(fault.ToKubernetes).Breaks()
			default:
				subject.Warning("does not accept messages: %s", receiver.Failure).Breaks()
			}
		}
		return nil
	}, nil
}
