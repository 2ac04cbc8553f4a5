package cluster

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// The metrics of the API server.
const (
	startMetric    = "process_start_time_seconds"
	callsMetric    = "apiserver_admission_webhook_admission_duration_seconds_count"
	rejectedMetric = "apiserver_admission_webhook_rejection_count"
	skippedMetric  = "apiserver_admission_webhook_fail_open_count"
)

const (
	// metricsInterval has the metrics read in every third run, because they have megabytes.
	metricsInterval = 28 * time.Second
	// webhookPatience is how long a webhook may fail, as it does while its only pod is replaced.
	webhookPatience = 18 * time.Second
	// failedCallLifetime is how long failed calls count if the agent itself can connect to the webhook.
	failedCallLifetime = 3 * time.Minute
	// maxServers limits the API servers that are told apart behind a load balancer.
	maxServers = 16
)

// webhooks finds admission webhooks that fail all calls. The counters of the API server raise the suspicion. A
// connection to the webhook then gives the reason, and shows a repair before the next call does.
type webhooks struct {
	api      *kube.Client
	read     time.Time                    // when the counters were
	counters map[float64]map[string]calls // by the start time of the API server, and by webhook
	suspects map[string]*suspectWebhook
}

// calls are counters of a webhook. A request that it denies is no failed call.
type calls struct{ all, failed float64 }

type suspectWebhook struct {
	first, last    time.Time // when new failed calls were seen
	wasUnreachable bool      // for the agent
}

func newWebhooks(api *kube.Client) *webhooks {
	return &webhooks{api: api, counters: map[float64]map[string]calls{}, suspects: map[string]*suspectWebhook{}}
}

func (w *webhooks) check(ctx context.Context, r *report) error {
	if err := w.readCounters(ctx, r.Now()); err != nil {
		return err
	}
	hooks, err := findWebhooks(ctx, w.api, slices.Collect(maps.Keys(w.suspects)))
	if err != nil {
		return err
	}
	maps.DeleteFunc(w.suspects, func(name string, _ *suspectWebhook) bool { return hooks[name] == nil })
	names := check.AtMost(r.Report, maxFindings, "failing webhooks", slices.Sorted(maps.Keys(hooks)))
	attempts := check.Map(names, func(name string) attempt { return hooks[name].connect(ctx, w.api) })
	failing := 0
	for i, name := range names {
		if attempts[i].err != nil {
			return attempts[i].err
		}
		subject := r.about(fault.AdmissionKind, name, "webhook "+name)
		if w.confirm(name, attempts[i], r.Now()) {
			failing++
			w.report(ctx, subject, hooks[name], attempts[i])
		}
	}
	failingWebhooks.Set(r.Report, float64(failing))
	return nil
}

// readCounters suspects each webhook whose calls have all failed since the last time.
func (w *webhooks) readCounters(ctx context.Context, now time.Time) error {
	if !w.isDue(now) {
		return nil
	}
	if len(w.counters) == 0 && !mayHaveWebhooks(ctx, w.api) {
		w.read = now
		return nil
	}
	samples, err := w.api.Metrics(ctx, startMetric, callsMetric, rejectedMetric, skippedMetric)
	if err != nil {
		return err
	}
	w.read = now
	started, counters := sumCalls(samples)
	for name, current := range counters {
		before := w.counters[started][name]
		failed := current.failed - before.failed
		// The counters are not read at one instant, so a call may be in only one of them.
		switch succeeded := current.all - before.all - failed; {
		case succeeded > failed/10:
			delete(w.suspects, name)
		case failed > 0:
			w.suspects[name] = cmp.Or(w.suspects[name], &suspectWebhook{first: now})
			w.suspects[name].last = now
		}
	}
	if len(w.counters) > maxServers {
		clear(w.counters)
	}
	w.counters[started] = counters
	return nil
}

// isDue has the counters read in each run while a suspicion is new.
func (w *webhooks) isDue(now time.Time) bool {
	for _, suspect := range w.suspects {
		if now.Sub(suspect.first) < patience {
			return true
		}
	}
	return now.Sub(w.read) >= metricsInterval
}

func sumCalls(samples model.Vector) (started float64, counters map[string]calls) {
	counters = map[string]calls{}
	for _, sample := range samples {
		name := string(sample.Metric["name"])
		sum := counters[name]
		switch metric := sample.Metric[model.MetricNameLabel]; {
		case metric == startMetric:
			started = float64(sample.Value)
		case metric == callsMetric:
			sum.all += float64(sample.Value)
		case metric == skippedMetric, sample.Metric["error_type"] == "calling_webhook_error":
			sum.failed += float64(sample.Value)
		}
		counters[name] = sum
	}
	return started, counters
}

// confirm reports whether a suspect has failed for long enough. It drops one that seems to work again.
func (w *webhooks) confirm(name string, tried attempt, now time.Time) bool {
	suspect := w.suspects[name]
	switch {
	case tried.isMisconfigured: // one run leaves time to inject a new CA
		suspect.wasUnreachable = true
		return now.After(suspect.first)
	case tried.failure != "":
		suspect.wasUnreachable = true
		return now.Sub(suspect.first) >= webhookPatience
	case suspect.wasUnreachable, now.Sub(suspect.last) > failedCallLifetime:
		delete(w.suspects, name)
		return false
	}
	return now.Sub(suspect.first) >= webhookPatience && suspect.last.After(suspect.first)
}

func (w *webhooks) report(ctx context.Context, subject *check.Subject, hook *webhook, tried attempt) {
	reason := cmp.Or(tried.failure, "it accepts connections, but answers with an error or too late")
	var finding *check.Finding
	if hook.FailurePolicy == "Ignore" {
		finding = subject.Warning("fails each call and is skipped: %s. It is in %s", reason, hook.configuration).Breaks()
	} else {
		finding = subject.Critical("fails each call: %s. It blocks changes of %s, and is in %s", reason, hook.resources(), hook.configuration)
	}
	finding.Fills(fault.ConfigurationBlank, hook.configuration).Fills(fault.WebhookBlank, hook.Name)
	if tried.isMisconfigured {
		finding.Is(fault.Misconfigured)
	} else {
		blameBackends(ctx, w.api, finding, hook.ClientConfig.Service)
	}
}
