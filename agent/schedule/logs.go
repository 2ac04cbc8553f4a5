package schedule

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/lasterror"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

const (
	// logPatience is how long results wait for logs. A line that is found later comes with the next run.
	logPatience = time.Second
	// logTimeout limits the reading for one run of a check.
	logTimeout = 10 * time.Second
)

// logLines adds to the problems of one check the lines of logs that explain them.
type logLines struct {
	find    func(context.Context, nodefiles.Files, *fault.Kind, *health.Result, ...lasterror.Outage) *health.LogLine
	outages *outages // of all checks of the node
	hasRun  bool
	reader  blocking.Caller[struct{}]

	mu       sync.Mutex // guards the fields of the searches
	searches map[searchKey]*logSearch
}

type searchKey struct {
	subject string
	kind    *fault.Kind
	form    fault.Form
}

// logSearch is the search for the line of one problem.
type logSearch struct {
	kind    *fault.Kind
	problem health.Result
	due     time.Time
	line    *health.LogLine
}

func newLogLines(outages *outages) *logLines {
	return &logLines{find: lasterror.Find, outages: outages}
}

// addTo sets the log lines of the verdicts of a run.
func (l *logLines) addTo(ctx context.Context, verdicts []check.Verdict, j *Job, env *check.Env) {
	if env.NoLogs {
		for i := range verdicts {
			verdicts[i].Log = nil // also termination messages
		}
		return
	}
	l.outages.note(verdicts, j, !l.hasRun)
	l.hasRun = true
	byVerdict, due := l.update(verdicts, j, env.Node)
	if len(due) > 0 && !l.reader.Busy() { // a disk that hangs delays only one run
		files := env.Files
		patience, cancel := context.WithTimeout(ctx, logPatience)
		defer cancel()
		_, _ = l.reader.Do(patience, func(func(string)) (struct{}, error) { // the findings stand without a line
			l.read(ctx, files, due)
			return struct{}{}, nil
		})
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, search := range byVerdict {
		verdicts[i].Log = search.line
	}
}

// update begins the searches for new problems, and forgets those for problems that are over.
func (l *logLines) update(verdicts []check.Verdict, j *Job, node string) (byVerdict map[int]*logSearch, due []*logSearch) {
	l.mu.Lock()
	defer l.mu.Unlock()
	previous := l.searches
	l.searches = map[searchKey]*logSearch{}
	byVerdict = map[int]*logSearch{}
	for i := range verdicts {
		problem := verdicts[i].Result
		kind := j.faultWithLog(&verdicts[i])
		if kind == nil || isOnOtherNode(&problem, node) {
			continue
		}
		key := searchKey{problem.Subject, kind, problem.Form}
		search := previous[key]
		if search == nil || !namesSameThings(search.problem.Names, problem.Names) {
			search = &logSearch{kind: kind, problem: problem}
			search.problem.Began = problem.Observed
		}
		search.problem.Observed = problem.Observed
		l.searches[key] = search
		byVerdict[i] = search
		if !problem.Observed.Before(search.due) {
			due = append(due, search)
		}
	}
	return byVerdict, due
}

func (l *logLines) read(ctx context.Context, files nodefiles.Files, due []*logSearch) {
	ctx, cancel := context.WithTimeout(ctx, logTimeout)
	defer cancel()
	for _, search := range due {
		l.mu.Lock()
		problem := search.problem
		search.due = lasterror.NextSearch(&problem)
		l.mu.Unlock()

		line := l.find(ctx, files, search.kind, &problem, l.outages.until(problem.Observed)...)
		if ctx.Err() != nil { // the line was chosen from a part of the log
			return
		}
		l.mu.Lock()
		search.line = line
		l.mu.Unlock()
	}
}

// namesSameThings ignores the state of a service, which changes at each of its restarts.
func namesSameThings(a, b fault.Names) bool {
	things := func(names fault.Names) fault.Names {
		names = maps.Clone(names)
		delete(names, fault.ServiceBlank)
		delete(names, fault.ServiceStateBlank)
		return names
	}
	return maps.Equal(things(a), things(b))
}

// isOnOtherNode reports whether the check places a problem elsewhere.
func isOnOtherNode(problem *health.Result, node string) bool {
	return slices.ContainsFunc(problem.Blames, func(s fault.Suspect) bool { return s.Fault == fault.Any && s.Where != node })
}

// faultWithLog returns the fault of a result if a log is to be read for it, and otherwise nil.
func (j *Job) faultWithLog(v *check.Verdict) *fault.Kind {
	kind := j.faultOf(v)
	if kind == nil || v.Log != nil || len(kind.LogsFor(v.Form)) == 0 {
		return nil
	}
	return kind
}

// faultOf returns the fault of a result, or nil if it is no problem.
func (j *Job) faultOf(v *check.Verdict) *fault.Kind {
	r := &v.Result
	if r.Status == health.OK || r.Status == health.Unknown {
		return nil
	}
	if slices.ContainsFunc(j.Ignored, func(i Ignored) bool { return i.matches(r.Subject) }) {
		return nil
	}
	if i := slices.IndexFunc(j.Faults, func(own *fault.Kind) bool { return own.Name == r.Fault }); i >= 0 {
		return j.Faults[i]
	}
	if r.Fault == "" && len(j.Faults) > 0 {
		return j.Faults[0]
	}
	return v.Kind()
}
