package agent

import (
	"runtime/pprof"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/grapevine-mesh/grapevine/test/real"
)

func TestMain(m *testing.M) {
	real.OwnMounts()
	goleak.VerifyTestMain(testsAndProbes{m},
		// go-metrics, which serf uses, never stops this goroutine.
		goleak.IgnoreAnyFunction("github.com/hashicorp/go-metrics.(*InmemSignal).run"),
		// serf does not stop it when its port is in use; the agent exits then.
		goleak.IgnoreAnyFunction("github.com/hashicorp/serf/serf.(*serfQueries).stream"))
}

// testsAndProbes runs the tests, and then waits for the last probes of memberlist. A probe of a node that has stopped
// waits some seconds for an answer, also after its own agent has stopped. One that does not end is still a leak.
type testsAndProbes struct{ tests *testing.M }

func (t testsAndProbes) Run() int {
	exitCode := t.tests.Run()
	deadline := time.Now().Add(time.Minute)
	for isProbing() && time.Now().Before(deadline) {
		time.Sleep(100 * time.Millisecond)
	}
	return exitCode
}

func isProbing() bool {
	var stacks strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&stacks, 1) // a strings.Builder does not fail
	return strings.Contains(stacks.String(), "memberlist.(*Memberlist).probeNode")
}
