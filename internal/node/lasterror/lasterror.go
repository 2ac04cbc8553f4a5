// Package lasterror finds the one line in the log of a system component that says why it fails. It reads the end of
// the journal, of container logs and of plain files. It prefers no line to a wrong one.
package lasterror

import (
	"cmp"
	"context"
	"net"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// How long before a finding the errors of its fault may have begun.
const (
	usualLead = 2 * time.Minute
	lateLead  = 10 * time.Minute
)

// patience is how long a log may take to respond. Logs are rarely in the cache, and no result waits for them.
const patience = 3 * time.Second

// maxPause is how often the log of an old problem is read.
const maxPause = time.Minute

// Find returns the masked line that explains a problem, or nil. It reads the logs of this node. The outages tell which
// failed connections are only effects, and when the program did not work before.
func Find(ctx context.Context, files nodefiles.Files, kind *fault.Kind, problem *health.Result, outages ...Outage) *health.LogLine {
	files.Patience = patience
	files, missed := files.Track()
	line := node{files}.find(ctx, kind, problem, outages)
	if missed.Needed() != nil { // a newer line may be in what does not respond
		return nil
	}
	return line
}

// NextSearch returns when to read the logs of a problem again: soon while it is new, and later once a minute.
func NextSearch(problem *health.Result) time.Time {
	age := problem.Observed.Sub(problem.Began)
	return problem.Observed.Add(min(age/4, maxPause))
}

// find returns the first line that gives a reason, or else the first that at least says what the program waits for.
func (n node) find(ctx context.Context, kind *fault.Kind, problem *health.Result, outages []Outage) (vague *health.LogLine) {
	for _, declared := range kind.LogsFor(problem.Form) {
		q := newQuestion(kind, declared, problem, outages)
		if declared.Balancer != isServerElsewhere(kind, problem) {
			continue
		}
		for _, log := range n.read(ctx, &q, problem.Names) {
			r, ok := q.choose(log)
			if !ok {
				continue
			}
			if r.givesReason() {
				return r.line(log.source)
			}
			if r.blamesRuntime() {
				return cmp.Or(n.findExitOfRuntime(ctx, &r, q.now), r.line(log.source))
			}
			vague = cmp.Or(vague, r.line(log.source))
		}
	}
	return vague
}

// findExitOfRuntime returns the reason for an exit that the parent of the container runtime has logged, or nil.
func (n node) findExitOfRuntime(ctx context.Context, exit *record, now time.Time) *health.LogLine {
	q := question{state: stopped, now: now, began: exit.time, onset: exit.time.Add(-usualLead)}
	for _, log := range n.readProgram(ctx, distro.Runtime, nil) {
		if r, ok := q.choose(log); ok && exit.time.Sub(r.time) < detectionDelay {
			return r.line(log.source)
		}
	}
	return nil
}

// isServerElsewhere reports whether the subject is the address of a server on another node. The log of the DNS server
// here does not say why the one there fails.
func isServerElsewhere(kind *fault.Kind, problem *health.Result) bool {
	host, _, err := net.SplitHostPort(strings.TrimPrefix(strings.TrimPrefix(problem.Subject, "https://"), "http://"))
	return kind.RunsOn != fault.AllNodes && err == nil && !hostaddr.IsOwn(host)
}

// InTerminationMessage returns the masked line that says why a container has exited, or nil. The message is either
// written for that purpose, or the end of the log.
func InTerminationMessage(container, message string, exited time.Time) *health.LogLine {
	var log records
	for line := range strings.SplitSeq(message, "\n") {
		r := parse(line)
		r.time = exited
		log.add(line, r)
	}
	if len(log) == 1 && log[0].isPlain {
		log[0].level = fatal
	}
	q := question{now: exited.Add(goodbyeTime), state: stopped}
	if r, ok := q.choose(excerpt{records: log}); ok {
		return r.line("container " + container)
	}
	return nil
}

func (r *record) line(source string) *health.LogLine {
	return health.LogLine{Source: source, Time: r.time, Text: r.text, Fatal: r.level == fatal}.Masked()
}

func newQuestion(kind *fault.Kind, declared fault.Log, problem *health.Result, outages []Outage) question {
	q := question{
		Log: declared, fault: kind.Name, subject: problem.Subject, outages: outages,
		now: problem.Observed, began: problem.Began, onset: problem.Began.Add(-usualLead),
	}
	if kind.Late {
		q.onset = problem.Began.Add(-lateLead)
	}
	_, service := problem.Names.Service()
	q.wasStopped = service == fault.ServiceStopped
	q.Topics = nil
	for _, topic := range declared.Topics {
		q.Topics = append(q.Topics, strings.ReplaceAll(topic, "{subject}", strings.ToLower(problem.Subject)))
	}
	switch problem.Form {
	case fault.NotRunning, fault.FailedService:
		q.state = stopped
	case fault.Crashes:
		q.state = crashing
	case fault.Hangs:
		q.state = stalled
	case fault.ShutsDown:
		q.state = shutsDown
	}
	if declared.Balancer { // the form is that of its address. It says once why it gives that up
		q.state = stalled
	}
	return q
}
