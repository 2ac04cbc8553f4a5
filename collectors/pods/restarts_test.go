package pods

import (
	"errors"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
)

func TestRestartsDuringAnOutage(t *testing.T) {
	refused := errors.New("connection refused")
	outageEnd := now.Add(-time.Minute)
	for name, test := range map[string]struct {
		errBefore  error // of the run at outageEnd
		errNow     error
		exited     time.Duration // after outageEnd
		isReady    bool
		isReported bool
	}{
		"exited during the outage": {errBefore: refused, exited: -time.Minute, isReady: true},
		"exited just after it":     {errBefore: refused, exited: outageAftermath - time.Second, isReady: true},
		"exited again later":       {errBefore: refused, exited: outageAftermath, isReady: true, isReported: true},
		"is not ready again":       {errBefore: refused, exited: -time.Minute, isReported: true},
		"the outage is not over":   {errBefore: refused, errNow: refused, exited: -time.Minute, isReady: true, isReported: true},
		"there has been no outage": {exited: -time.Minute, isReady: true, isReported: true},
	} {
		container := restartedContainer(3, ago(now.Sub(outageEnd)-test.exited))
		container.Ready = test.isReady
		pod := newPod(ago(10*time.Minute), corev1.ConditionTrue, container)
		c := &checker{settings: *Check.Settings().(*settings)}
		c.restartRule(outageEnd, test.errBefore)
		found := c.restartRule(now, test.errNow).findProblem(now, pod, container)
		if (found != nil) != test.isReported {
			t.Errorf("%s: found %+v", name, found)
		}
	}
}

func TestRestartsStayExcusedInTheNextOutage(t *testing.T) {
	refused := errors.New("connection refused")
	for name, test := range map[string]struct {
		exitedAgo  time.Duration
		isReported bool
	}{
		"exited during the first outage": {exitedAgo: 4 * time.Minute},
		"exited between the outages":     {exitedAgo: time.Minute, isReported: true},
	} {
		container := restartedContainer(3, ago(test.exitedAgo))
		container.Ready = true
		pod := newPod(ago(10*time.Minute), corev1.ConditionTrue, container)
		c := &checker{settings: *Check.Settings().(*settings)}
		c.restartRule(now.Add(-3*time.Minute), refused)
		c.restartRule(now.Add(-2*time.Minute), nil)
		found := c.restartRule(now, refused).findProblem(now, pod, container)
		if (found != nil) != test.isReported {
			t.Errorf("%s: found %+v", name, found)
		}
	}
}

func TestRebootsAreNoCrashes(t *testing.T) {
	for reason, isReported := range map[string]bool{"Unknown": false, "Error": true} {
		container := recoveringContainer(time.Minute, time.Minute)
		container.RestartCount = 3
		container.LastTerminationState.Terminated.Reason = reason
		c := &checker{settings: *Check.Settings().(*settings)}
		found := c.restartRule(now, nil).findProblem(now, newPod(ago(10*time.Minute), corev1.ConditionTrue, container), container)
		if (found != nil) != isReported {
			t.Errorf("%s: found %+v", reason, found)
		}
	}
}

func TestRecoveryAfterFailedStart(t *testing.T) {
	for runsFor, want := range map[time.Duration]bool{10 * time.Second: false, time.Minute: true} {
		container := recoveringContainer(0, runsFor)
		container.LastTerminationState.Terminated.StartedAt.Time = time.Unix(0, 0)
		if got := kubestatus.HasRecovered(now, container); got != want {
			t.Errorf("after %v: got %t, want %t", runsFor, got, want)
		}
	}
}

// A static pod whose manifest is moved away and back is new in the API. If the kubelet has restarted in between, the pod
// may keep the number of its restarts.
func TestRestartsFromBeforeThePod(t *testing.T) {
	for name, test := range map[string]struct {
		podAge     time.Duration
		lastRun    time.Duration // has ended a minute ago
		isReported bool
	}{
		"has not exited since":        {podAge: 50 * time.Second, lastRun: 3 * time.Minute},
		"exited once, an hour later":  {podAge: time.Hour, lastRun: 59 * time.Minute},
		"exited again after a minute": {podAge: time.Hour, lastRun: time.Minute, isReported: true},
	} {
		container := recoveringContainer(test.lastRun, time.Minute)
		container.RestartCount = 30
		pod := newPod(ago(test.podAge), corev1.ConditionTrue, container)
		c := &checker{settings: *Check.Settings().(*settings)}
		found := c.restartRule(now, nil).findProblem(now, pod, container)
		if (found != nil) != test.isReported {
			t.Errorf("%s: found %+v", name, found)
		}
	}
}
