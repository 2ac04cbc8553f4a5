package history

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
)

// minUnknownAge is how long something has to be unknown before that is recorded: a check, an agent or a node that has
// just started knows nothing yet.
const minUnknownAge = 2 * time.Minute

// record is what is wrong in the cluster, and what was in the last hours. All that tells of beginnings and ends reads it.
type record struct {
	started  time.Time // of the first status
	cluster  result    // has the status of the whole cluster
	results  map[resultKey]*result
	problems map[string][]*problem // by ID, the oldest first
	owners   map[findingKey]*problem

	lastKey time.Time // of the newest event
	changed []Event   // not yet taken for the file
}

func newRecord() *record {
	return &record{results: map[resultKey]*result{}, problems: map[string][]*problem{}, owners: map[findingKey]*problem{}}
}

// Record takes in a new status. It adds to it what has recovered, what still lasts, and the last hours of each group.
// It does nothing before Run has read what an earlier process has stored.
func (h *History) Record(s *diagnosis.Status) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.record != nil {
		h.record.update(s)
	}
}

func (r *record) update(s *diagnosis.Status) {
	r.started = cmp.Or(r.started, s.Time)
	o := newObservation(s, r.started)
	r.updateStatus(o)
	r.updateResults(o)
	r.updateProblems(o)
	r.annotate(s)
}

// nextKey returns a time that no other event has. The file identifies events by when they began.
func (r *record) nextKey(now time.Time) time.Time {
	key := now.Add(time.Microsecond)
	if !key.After(r.lastKey) && r.lastKey.Sub(key) < time.Second { // otherwise the clock was set back
		key = r.lastKey.Add(time.Microsecond)
	}
	r.lastKey = key
	return key
}

// store queues an event that is new or has changed.
func (r *record) store(e *Event) {
	stored := *e
	stored.Spans = slices.Clone(e.Spans)
	stored.Stays = slices.Clone(e.Stays)
	r.changed = append(r.changed, stored)
}

// takeChanged returns the events that have to be written.
func (h *History) takeChanged() []Event {
	h.mu.Lock()
	defer h.mu.Unlock()
	changed := h.record.changed
	h.record.changed = nil
	return changed
}

// RestoreBegan sets when problems began. Their agents do not know it if they have restarted since. Another fault of the
// same subject has a beginning of its own.
func (h *History) RestoreBegan(problems []diagnosis.Problem) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.record == nil {
		return
	}
	for i := range problems {
		p := &problems[i]
		known := h.record.results[keyOf(p)]
		if known != nil && known.isOfFault(string(p.Fault), string(p.Form)) && p.FaultSince.IsZero() {
			p.Began = known.Start()
		}
	}
}

// restore continues the record that an earlier process has stored. If the file cannot be read, it begins a new one; the
// first write logs why.
func (h *History) restore() {
	now := time.Now()
	events, err := blocking.Try(func() ([]Event, error) {
		return readEvents(context.Background(), h.cfg.File, `event ->> 'recorded_by' IS NULL AND (ended IS NULL
			OR ended >= ? AND event ->> 'kind' IN ('cause', 'group')
			OR began = (SELECT max(began) FROM event WHERE event ->> 'kind' = 'running' AND event ->> 'recorded_by' IS NULL))`,
			now.Add(-annotatedTime).UnixMicro())
	}, nil)
	if isDamage(err) {
		h.readDamage.Store(true)
	}
	stopped := earlier(endOfRecord(events), now)
	r := newRecord()
	for i := range events {
		if e := &events[i]; e.isOngoing() && e.isProblem() {
			e.loseSight(cmp.Or(e.LastKnown, stopped))
			r.store(e)
		}
	}
	r.restoreResults(events, stopped)
	r.restoreProblems(events, stopped)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.record = r
}
