package schedule

import (
	"slices"
	"sync"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/lasterror"
)

// maxOutages is how many outages a node remembers.
const maxOutages = 64

// outages remembers when the checks of a node have found problems that have a log. The zero value is empty.
type outages struct {
	mu   sync.Mutex
	list []outage // the oldest first
}

type outage struct {
	lasterror.Outage
	check  string
	isOver bool
}

// note takes in the verdicts of a run. The problems of a first run may be of any age.
func (o *outages) note(verdicts []check.Verdict, j *Job, isFirstRun bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	var lasting []int
	for i := range verdicts {
		v := &verdicts[i]
		kind := j.faultOf(v)
		if kind == nil || len(kind.Logs) == 0 {
			continue
		}
		found := outage{check: j.fullName(), Outage: lasterror.Outage{Fault: kind.Name, Subject: v.Subject, IsCritical: v.Status == health.Critical}}
		at := slices.IndexFunc(o.list, found.continues)
		if at < 0 {
			if !isFirstRun {
				found.From = v.Observed
			}
			at = len(o.list)
			o.list = append(o.list, found)
		}
		o.list[at].Until = v.Observed
		lasting = append(lasting, at)
	}
	for i := range o.list {
		ended := &o.list[i]
		if ended.check != j.fullName() || ended.isOver || slices.Contains(lasting, i) {
			continue
		}
		ended.isOver = true
		isOK := func(v check.Verdict) bool { return v.Subject == ended.Subject && v.Status == health.OK }
		if ok := slices.IndexFunc(verdicts, isOK); ok >= 0 {
			ended.Recovered = verdicts[ok].Observed
		}
	}
	if excess := len(o.list) - maxOutages; excess > 0 {
		slices.SortStableFunc(o.list, func(a, b outage) int { return a.Until.Compare(b.Until) })
		o.list = slices.Delete(o.list, 0, excess)
	}
}

func (o *outage) continues(earlier outage) bool {
	isSame := earlier.check == o.check && earlier.Fault == o.Fault && earlier.Subject == o.Subject
	return isSame && earlier.IsCritical == o.IsCritical && !earlier.isOver
}

// until returns the outages. Those that are not over last until now.
func (o *outages) until(now time.Time) (all []lasterror.Outage) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, known := range o.list {
		if !known.isOver {
			known.Until = now
		}
		all = append(all, known.Outage)
	}
	return all
}
