package remote

import (
	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/grapevine-mesh/grapevine/internal/base/logging"
)

// report counts what one receiver does not get, and logs why.
type report struct {
	lostBatches prometheus.Counter
	lostSamples prometheus.Counter // single ones, from batches that were sent
	logger      log.Logger

	failures         logging.Reasons // since the receiver last worked
	losses           []loss          // since the last call of logLosses
	loggedUnstorable bool
}

// loss is a number of batches that were lost for the same reason.
type loss struct {
	reason  string
	batches int
}

// failed logs a reason for which batches have to wait, unless it is known.
func (r *report) failed(err error) {
	if r.failures.Add(err) {
		level.Warn(r.logger).Log("msg", "long-term storage does not accept series; they wait on the disk", "err", err)
	}
}

// worked is called when the receiver has accepted a batch.
func (r *report) worked() {
	if r.failures.Clear() {
		level.Info(r.logger).Log("msg", "long-term storage accepts series again")
	}
}

// lost counts batches that will never arrive.
func (r *report) lost(batches int, reason string) {
	r.lostBatches.Add(float64(batches))
	for i := range r.losses {
		if logging.IsSameReason(r.losses[i].reason, reason) || i == logging.MaxReasons-1 {
			r.losses[i].batches += batches
			return
		}
	}
	r.losses = append(r.losses, loss{reason: reason, batches: batches})
}

// logLosses logs a line for each reason.
func (r *report) logLosses() {
	for _, l := range r.losses {
		level.Warn(r.logger).Log("msg", "series for long-term storage are lost", "batches", l.batches, "err", l.reason)
	}
	r.losses = nil
}

// unstorable counts samples that the receiver has no form for. They are the same in every interval, so this
// is logged once.
func (r *report) unstorable(samples int) {
	r.lostSamples.Add(float64(samples))
	if samples > 0 && !r.loggedUnstorable {
		r.loggedUnstorable = true
		level.Warn(r.logger).Log("msg", "InfluxDB cannot store NaN and infinity; such samples are left out", "samples", samples)
	}
}
