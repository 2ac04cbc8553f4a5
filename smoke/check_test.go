package smoke

import (
	"net/http"
	"path"
	"sync"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func nodeNamed(name string) *check.Env {
	env := checktest.Env()
	env.Node = name
	return env
}

// startCheck starts the check as the agent of a node does.
func startCheck(t *testing.T, env *check.Env, kubeconfig string, edit func(*settings)) *checktest.Checker {
	t.Helper()
	s := Check.Settings().(*settings)
	s.Enabled = true
	s.Kubeconfig = kubeconfig
	edit(s)
	run, err := s.Start(env)
	try.Must(t, err)
	t.Cleanup(env.Close)
	return checktest.Of(run, 4*longPatience)
}

func TestOneNodeMakesTheRuns(t *testing.T) {
	cluster := newFakeCluster("n1", "n2")
	kubeconfig := serveFakeAPI(t, cluster)
	allowSlowServer := func(s *settings) { s.MaxLatency = time.Minute }
	a := startCheck(t, nodeNamed("a"), kubeconfig, allowSlowServer)
	b := startCheck(t, nodeNamed("b"), kubeconfig, allowSlowServer)

	got := a.Run(t)
	got.Expect("runs", health.OK, "this node makes the runs; the last one was on n")
	got.Expect(StepTCP, health.OK, steps[StepTCP].proves)
	got.Has(1, "smoke_success")
	got.Has(1, "smoke_step_success", StepDelete)
	known := health.Snapshot{Facts: got.Facts.Sorted()}
	if known.FactsOf(health.SmokeRun).About("").Time().IsZero() || known.FactsOf(health.SmokeSteps).About("").Int() == 0 {
		t.Errorf("the facts are %v", got.Facts)
	}
	if got.RepeatSoon {
		t.Error("a run that has succeeded is repeated soon")
	}
	b.Run(t).Expect("runs", health.OK, "a makes the runs")

	cluster.problems[StepDNS] = "no answer"
	got = a.Run(t)
	got.Expect(StepDNS, health.Critical, "step dns of the smoke test did not succeed: from n")
	got.Has(0, "smoke_success")
	got.Has(0, "smoke_step_success", StepDNS)
	if known = (health.Snapshot{Facts: got.Facts.Sorted()}); len(known.FactsOf(health.SmokeSteps)) > 0 {
		t.Errorf("the facts of a run that has failed are %v", got.Facts)
	}
	if !got.RepeatSoon {
		t.Error("a run that has failed is not repeated soon")
	}
}

func TestSlowAPIServer(t *testing.T) {
	a := startCheck(t, nodeNamed("a"), serveFakeAPI(t, newFakeCluster("n1", "n2")), func(s *settings) { s.MaxLatency = 0 })
	a.Run(t).Expect("runs", health.Unknown, "smoke tests wait for the API server: it took ")
}

// An API server that has just come back answers the request that has waited for it late, and the next ones at once.
func TestAPIServerComesBack(t *testing.T) {
	const maxLatency = 300 * time.Millisecond
	cluster := newFakeCluster("n1", "n2")
	var outage sync.Once
	kubeconfig := serveFakeAPI(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		outage.Do(func() { time.Sleep(maxLatency) })
		cluster.ServeHTTP(w, r)
	}))
	a := startCheck(t, nodeNamed("a"), kubeconfig, func(s *settings) { s.MaxLatency = maxLatency })
	a.Run(t).Expect("runs", health.Unknown, "smoke tests wait for the API server: it took ")
}

// What an admission webhook prevents has the advice for webhooks.
func TestWebhookDoesNotAnswer(t *testing.T) {
	for rejected, subject := range map[string]string{"pods": StepAdmit, "leases": "runs"} {
		t.Run(rejected, func(t *testing.T) {
			cluster := newFakeCluster("n1", "n2")
			kubeconfig := serveFakeAPI(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method == http.MethodPost && path.Base(r.URL.Path) == rejected {
					refuse(w, http.StatusInternalServerError, "InternalError", `Internal error occurred: failed calling webhook "policy": EOF`)
					return
				}
				cluster.ServeHTTP(w, r)
			}))
			a := startCheck(t, nodeNamed("a"), kubeconfig, func(s *settings) { s.MaxLatency = time.Minute })
			got := a.Run(t)
			if !got.RepeatSoon {
				t.Error("it is not repeated soon")
			}
			v := got.Expect(subject, health.Critical, `webhook "policy"`)
			isSame := len(v.SameAs) == 1 && v.SameAs[0].String() == "admission policy"
			if v.Findings[0].Form != fault.Webhook || v.Names[fault.WebhookBlank] != "policy" || !isSame {
				t.Errorf("the findings are %+v", v.Findings)
			}
		})
	}
}

func TestCheckSettings(t *testing.T) {
	s := Check.Settings().(*settings)
	try.Must(t, s.Validate())
	s.Interval = time.Minute
	if err := s.Validate(); err == nil || err.Error() != "deadline: 1m0s is too long for an interval of 1m0s" {
		t.Error(err)
	}
}
