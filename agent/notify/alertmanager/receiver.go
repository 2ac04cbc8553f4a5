package alertmanager

import (
	"context"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"

	"github.com/grapevine-mesh/grapevine/agent/notify/alert"
	"github.com/grapevine-mesh/grapevine/internal/base/logging"
)

// probeDelay is how long after a failure an Alertmanager gets an empty list of alerts, to see whether it works again.
// It is longer than resendDelay, so there are no probes while real alerts are sent.
const probeDelay = time.Minute

// receiver is one Alertmanager.
type receiver struct {
	name   string
	url    *url.URL
	client *http.Client
	logger log.Logger

	mu          sync.Mutex // guards what follows
	failure     error      // of the last request
	attemptedAt time.Time
	logged      logging.Reasons // since it last worked
}

// send sends alerts, and records whether they were accepted.
func (r *receiver) send(ctx context.Context, alerts []alert.Alert) {
	requestCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := alert.PostJSON(requestCtx, r.client, r.url, alerts)
	if ctx.Err() != nil {
		return // this says nothing about the receiver
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failure = err
	r.attemptedAt = time.Now()
	switch {
	case err == nil:
		r.logged.Clear()
	case r.logged.Add(err):
		level.Warn(r.logger).Log("msg", "sending alerts failed", "alertmanager", r.name, "err", err)
	}
}

func (r *receiver) isProbeDue() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.failure != nil && time.Since(r.attemptedAt) >= probeDelay
}

func (r *receiver) delivery() alert.Delivery {
	r.mu.Lock()
	defer r.mu.Unlock()
	return alert.NewDelivery("Alertmanager "+r.name, "", r.failure)
}
