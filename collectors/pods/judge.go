package pods

import (
	"cmp"
	"errors"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/text"
)

const (
	// maxListed is how many pods with a problem get a verdict of their own.
	maxListed = 20
	// outdated is the age at which the last known pods are no longer judged. The API server may
	// have nothing to report for half of that time.
	outdated = 4 * time.Minute
)

// podState is a value of the label state.
type podState string

const (
	ready   podState = "ready"
	waiting podState = "waiting" // not ready yet, within the allowed time
	bad     podState = "bad"
	done    podState = "done"
)

// judgePods reports the problems of the system pods on this node. answered is when the API server
// last answered (zero: never), and err is why it does not answer now.
func (c *checker) judgePods(r *check.Report, pods []*corev1.Pod, answered time.Time, err error) {
	all := r.About("system pods", "system pods of node "+c.nodeName)
	restarts := c.restartRule(r.Now(), err)
	err = cmp.Or(err, errors.New("the watch is silent"))
	if answered.IsZero() {
		all.Unknown("are not known: %v", err).Blames(fault.APIServer)
		return
	}
	age := r.Now().Sub(answered)
	watchAge.Set(r, max(0, age.Seconds()))
	if age > outdated {
		all.Unknown("are not known: the API server last answered %s ago: %v", text.Duration(age), err).Blames(fault.APIServer)
		return
	}

	count := map[podState]int{ready: 0, waiting: 0, bad: 0, done: 0}
	for _, pod := range pods {
		if pod.Status.Phase == "" {
			continue // not a system pod: see trimPod
		}
		state, problem := judgePod(r.Now(), pod, c.Thresholds.NotReady, restarts)
		count[state]++
		if problem != nil && count[bad] <= maxListed {
			badPod.Set(r, 1, pod.Namespace, pod.Name, problem.reason)
			name := pod.Namespace + "/" + pod.Name
			problem.addTo(r.About(name, "pod "+name).Breaks(fault.BrokenBy(pod.Name)...))
		}
	}
	for state, n := range count {
		podCount.Set(r, float64(n), string(state))
	}
	if count[bad] > maxListed {
		all.Critical("have more problems than are listed: %d pods", count[bad])
	}
}
