package faults

import (
	"sync"
	"testing"
	"time"
)

// explanation makes some findings true for some time.
type explanation struct {
	reason   string   // for the log
	findings []string // regular expressions of "NODE|CHECK|SUBJECT STATUS: REASON"
	from, to time.Time
}

// explanations collects what has happened in a cluster. Some of it is known only after agents have reported it.
type explanations struct {
	mu  sync.Mutex
	all []explanation
}

func (e *explanations) add(more ...explanation) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.all = append(e.all, more...)
}

// find returns the reasons why a problem was true at a time. There are none if it was false.
func (e *explanations) find(problem string, at time.Time) []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	var reasons []string
	for _, candidate := range e.all {
		isInTime := !at.Before(candidate.from) && at.Before(candidate.to)
		if isInTime && matchesAny(candidate.findings, problem) {
			reasons = append(reasons, candidate.reason)
		}
	}
	return reasons
}

func TestExplanations(t *testing.T) {
	const (
		slowRead    = "cp-1|etcd|127.0.0.1:2379 warning: etcd member cp-1 took 0.6 s to read a key"
		noAnswer    = "cp-1|etcd|127.0.0.1:2379 critical: etcd member cp-1 does not respond: no answer within 1.38 s"
		refused     = "cp-1|etcd|127.0.0.1:2379 critical: etcd member cp-1 does not respond: connection refused"
		deadKubelet = "node-2|kubelet|kubelet critical: does not respond"
	)
	now := time.Now()
	busy := explainBusyProcessors(now)
	slowEtcd := slowRequest{node: "cp-1", ended: now, took: 2 * time.Second}.explain()
	otherEtcd := slowRequest{node: "cp-2", ended: now, took: 2 * time.Second}.explain()
	for name, test := range map[string]struct {
		explanation explanation
		problem     string
		after       time.Duration
		want        bool
	}{
		"before the processors were busy": {explanation: busy, problem: slowRead, after: -busyInterval - time.Second},
		"while they were busy":            {explanation: busy, problem: slowRead, after: -time.Second, want: true},
		"shortly after":                   {explanation: busy, problem: slowRead, after: recovery - time.Second, want: true},
		"much later":                      {explanation: busy, problem: slowRead, after: recovery},
		"not about slowness":              {explanation: busy, problem: deadKubelet},
		"during a slow request":           {explanation: slowEtcd, problem: noAnswer, after: -time.Second, want: true},
		"before it":                       {explanation: slowEtcd, problem: noAnswer, after: -3 * time.Second},
		"a member that does not run":      {explanation: slowEtcd, problem: refused},
		"another member is slow":          {explanation: otherEtcd, problem: slowRead},
	} {
		var known explanations
		known.add(test.explanation)
		if got := len(known.find(test.problem, now.Add(test.after))) > 0; got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}
