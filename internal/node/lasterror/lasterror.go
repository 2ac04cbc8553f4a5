// Package lasterror finds the one line in the log of a system component that says why it fails. It reads the end of
// the journal, of container logs and of plain files. It prefers no line to a wrong one.
package lasterror

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/addon"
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

// Find returns the masked line that explains a problem of this node, or nil.
func Find(ctx context.Context, files nodefiles.Files, kind *fault.Kind, problem *health.Result) *health.LogLine {
	files.Patience = patience
	files, missed := files.Track()
	for _, declared := range kind.LogsFor(problem.Form) {
		q := newQuestion(kind, declared, problem)
		for _, log := range (node{files}).read(ctx, declared, problem) {
			if r, ok := q.choose(log); ok && missed.Needed() == nil { // a newer line may be in what does not respond
				return r.line(log.source)
			}
		}
	}
	return nil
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
	q := question{now: exited, state: stopped}
	if r, ok := q.choose(excerpt{records: log}); ok {
		return r.line("container " + container)
	}
	return nil
}

func (r *record) line(source string) *health.LogLine {
	return health.LogLine{Source: source, Time: r.time, Text: r.text, Fatal: r.level == fatal}.Masked()
}

func newQuestion(kind *fault.Kind, declared fault.Log, problem *health.Result) question {
	q := question{now: problem.Observed, began: problem.Began, onset: problem.Began.Add(-usualLead), wantsLostAPI: declared.LostAPI}
	if kind.Late {
		q.onset = problem.Began.Add(-lateLead)
	}
	for _, topic := range declared.Topics {
		q.topics = append(q.topics, strings.ReplaceAll(topic, "{subject}", strings.ToLower(problem.Subject)))
	}
	switch problem.Form {
	case fault.NotRunning, fault.FailedService:
		q.state = stopped
	case fault.Crashes:
		q.state = crashing
	case fault.Hangs, fault.ShutsDown:
		q.state = stalled
	}
	return q
}

func (n node) read(ctx context.Context, declared fault.Log, problem *health.Result) []excerpt {
	switch {
	case declared.SubjectPod:
		pods := n.Glob(podLogs + "/" + strings.ReplaceAll(problem.Subject, "/", "_") + "_*")
		return n.readPod(pods, problem.Names[fault.ContainerBlank])
	case declared.PodsOf != "":
		return n.readPodsOf(declared.PodsOf)
	case declared.Unit == string(fault.UnitBlank):
		var logs []excerpt
		for _, unit := range problem.Names.Units() {
			logs = append(logs, n.readUnit(ctx, distro.Journal{Unit: unit}))
		}
		return logs
	case declared.Unit != "":
		return []excerpt{n.readUnit(ctx, distro.Journal{Unit: declared.Unit})}
	}
	installation := n.Installation().Distro()
	installation.Member = problem.Names.EtcdMember()
	switch where := installation.Log(declared.Program).(type) {
	case distro.Journal:
		return []excerpt{n.readUnit(ctx, where)}
	case distro.File:
		return []excerpt{n.readFile(where.Path, "")}
	case distro.Container:
		pods := n.Glob(filepath.Dir(filepath.Dir(where.Pattern())))
		if logs := n.readPod(pods, string(where.Program)); len(logs) > 0 {
			return logs
		}
		return []excerpt{n.readUnit(ctx, distro.Journal{Unit: string(where.Program)})} // installed by hand
	}
	return nil
}

// readPodsOf reads the system pods without which a fault occurs. A pod in another namespace is an application, whatever
// its name is.
func (n node) readPodsOf(name fault.Name) (logs []excerpt) {
	const maxPods = 3
	namespaces := addon.Namespaces()
	programs := map[string]*addon.Addon{} // by the directory of the pod
	for _, pod := range n.LoggedPods() {
		if slices.Contains(namespaces, pod.Namespace) && fault.BrokenBy(pod.Program) == name {
			programs[pod.Directory] = pod.Program
		}
	}
	for _, pod := range n.newest(slices.Collect(maps.Keys(programs)), maxPods) {
		logs = append(logs, n.readPod([]string{pod}, "")...)
		for _, file := range programs[pod].LogFiles {
			logs = append(logs, n.readFile(file, ""))
		}
	}
	return logs
}
