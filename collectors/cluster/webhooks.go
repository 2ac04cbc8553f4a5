package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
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
	// severalCalls have to fail if nothing else shows that a webhook is called and broken.
	severalCalls = 3
	// failedCallLifetime is how long failed calls count if they are the only evidence.
	failedCallLifetime = 3 * time.Minute
	// maxServers limits the API servers that are told apart behind a load balancer.
	maxServers = 16
)

// webhooks finds admission webhooks that fail all calls. The counters of the API server raise the suspicion against a name,
// which several configurations may use. A connection to each webhook of that name then shows which one fails and why, and
// shows a repair before the next call does.
type webhooks struct {
	api      *kube.Client
	isBeside bool                         // the agent reaches whatever the API server reaches
	read     time.Time                    // when the counters were
	counters map[float64]map[string]calls // by the start time of the API server, and by name
	suspects map[string]*suspectName
}

// calls are counters of a name. A request that a webhook denies is no failed call.
type calls struct{ all, failed float64 }

// suspectName is a name of webhooks with failed calls.
type suspectName struct {
	first, last time.Time // when new failed calls were seen
	failed      float64   // calls since the first time
	works       bool      // calls have succeeded since the last reading in which all failed
	worked      bool      // calls have succeeded at an unknown time before the first reading
	wasBroken   bool      // as an attempt has shown
	isReported  bool
}

func newWebhooks(api *kube.Client, isBeside bool) *webhooks {
	return &webhooks{api: api, isBeside: isBeside, counters: map[float64]map[string]calls{}, suspects: map[string]*suspectName{}}
}

func (w *webhooks) check(ctx context.Context, r *report) error {
	if err := w.readCounters(ctx, r.Now()); err != nil {
		return err
	}
	hooks, err := findWebhooks(ctx, w.api, slices.Collect(maps.Keys(w.suspects)))
	if err != nil {
		return err
	}
	maps.DeleteFunc(w.suspects, func(name string, s *suspectName) bool {
		isCleared := s.works && len(hooks[name]) == 1
		return isCleared || len(hooks[name]) == 0
	})
	names := check.AtMost(r.Report, maxFindings, "webhooks with failed calls", w.rank(hooks))
	attempts := check.Map(names, func(name string) []attempt {
		return check.Map(firstFew(hooks[name]), func(hook *webhook) attempt { return hook.connect(ctx, w.api, w.isBeside) })
	})
	var errs []error
	failing := 0
	for i, name := range names {
		errs = append(errs, w.judge(ctx, r, name, attempts[i]))
		if suspect := w.suspects[name]; suspect != nil && suspect.isReported {
			failing++
		}
	}
	failingWebhooks.Set(r.Report, float64(failing))
	return errors.Join(errs...)
}

// rank returns the suspects: first those that block changes, and among them those that are known to fail.
func (w *webhooks) rank(hooks map[string][]*webhook) []string {
	blocks := func(name string) float64 {
		return health.BoolValue(slices.ContainsFunc(hooks[name], (*webhook).blocks))
	}
	fails := func(name string) float64 { return health.BoolValue(w.suspects[name].isReported) }
	return slices.SortedFunc(maps.Keys(w.suspects), func(a, b string) int {
		return cmp.Or(
			cmp.Compare(blocks(b), blocks(a)),
			cmp.Compare(fails(b), fails(a)),
			cmp.Compare(w.suspects[b].failed, w.suspects[a].failed),
			cmp.Compare(a, b),
		)
	})
}

// readCounters suspects each name with failed calls since the last time.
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
	earlier, isKnown := w.counters[started]
	for name, current := range counters {
		added := calls{all: current.all - earlier[name].all, failed: current.failed - earlier[name].failed}
		if added.failed > 0 && w.suspects[name] == nil {
			w.suspects[name] = &suspectName{first: now}
		}
		if suspect := w.suspects[name]; suspect != nil {
			suspect.count(added, isKnown, now)
		}
	}
	if len(w.counters) > maxServers {
		clear(w.counters)
	}
	w.counters[started] = counters
	return nil
}

// count takes new calls. Those of the first reading of an API server may be of any age.
func (s *suspectName) count(added calls, areRecent bool, now time.Time) {
	if added.failed > 0 {
		s.failed += added.failed
		s.last = now
	}
	// The counters are not read at one instant, so a call may be in only one of them.
	hasSucceeded := added.all-added.failed > added.failed/10
	switch {
	case hasSucceeded && areRecent:
		s.works = true
	case hasSucceeded:
		s.worked = true
	case added.failed > 0:
		s.works = false
		s.worked = false
	}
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

// judge reports the webhooks of a name that have failed for long enough. It drops a suspect that seems to work again.
func (w *webhooks) judge(ctx context.Context, r *report, name string, attempts []attempt) error {
	var broken []attempt
	for _, tried := range attempts {
		if tried.err != nil {
			return tried.err
		}
		if tried.failure != "" {
			broken = append(broken, tried)
		}
	}
	suspect := w.suspects[name]
	subject := r.about(fault.AdmissionKind, name, "webhook "+name)
	age := r.Now().Sub(suspect.first)
	switch {
	case len(broken) > 0:
		suspect.wasBroken = true
		// Of several webhooks, the broken one may be one that is never called.
		isCalled := len(attempts) == 1 || suspect.failed >= severalCalls
		for _, tried := range broken {
			isLasting := age >= webhookPatience
			if tried.isMisconfigured {
				isLasting = age > 0 // one run leaves time to inject a new CA
			}
			if isCalled && isLasting {
				w.reportBroken(ctx, subject, tried)
			}
		}
	case suspect.wasBroken, suspect.works, suspect.worked, r.Now().Sub(suspect.last) > failedCallLifetime:
		delete(w.suspects, name)
	case suspect.last.After(suspect.first) && age >= webhookPatience && suspect.failed >= severalCalls:
		w.reportCalls(ctx, subject, suspect, attempts)
	}
	suspect.isReported = subject.HasFindings()
	return nil
}

func (w *webhooks) reportBroken(ctx context.Context, subject *check.Subject, tried attempt) {
	hook := tried.hook
	finding := hook.report(subject, tried.failure, hook.configuration).Fills(fault.ConfigurationBlank, hook.configuration)
	if tried.isMisconfigured {
		finding.Is(fault.Misconfigured)
	} else {
		endpoints, _ := readEndpoints(ctx, w.api, hook.ClientConfig.Service)
		suspectNodes(finding, endpoints)
	}
}

// reportCalls reports what only the counters show. They do not tell which of several webhooks is called.
func (w *webhooks) reportCalls(ctx context.Context, subject *check.Subject, suspect *suspectName, attempts []attempt) {
	reason := "it accepts connections, but answers with an error or too late"
	if slices.ContainsFunc(attempts, func(tried attempt) bool { return !tried.isConnected }) {
		reason = fmt.Sprintf("the API server has counted %.0f failed calls", suspect.failed)
	}
	if len(attempts) == 1 {
		w.reportBroken(ctx, subject, attempt{hook: attempts[0].hook, failure: reason})
		return
	}
	var configurations []string
	for _, tried := range attempts {
		configurations = append(configurations, tried.hook.configuration)
	}
	attempts[0].hook.report(subject, reason, "one of "+text.List(configurations, 3))
}
