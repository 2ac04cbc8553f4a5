package blamedlog

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/base/beat"
	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/lasterror"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const (
	// interval is how often the problems of the cluster are looked at, and how long reading may take.
	interval = 10 * time.Second
	// maxSearches limits what other nodes can make this one read.
	maxSearches = 8
)

// Reader reads the logs of this node for the problems that blame it.
type Reader struct {
	files nodefiles.Files
	view  func() clusterview.View
	kinds map[fault.Name]*fault.Kind // with their BlamedLogs as Logs

	caller   blocking.Caller[struct{}]
	searches []search // only the function that caller runs uses them
	facts    atomic.Pointer[health.Facts]
}

// search is the search for one line.
type search struct {
	factSubject string
	kind        *fault.Kind
	problem     health.Result // without the texts and names of the node that reports it
	due         time.Time
	line        *health.LogLine
}

// NewReader returns a Reader for those of the kinds that declare BlamedLogs.
func NewReader(files nodefiles.Files, kinds []*fault.Kind, view func() clusterview.View) *Reader {
	r := &Reader{files: files, view: view, kinds: map[fault.Name]*fault.Kind{}}
	for _, kind := range kinds {
		if len(kind.BlamedLogs) > 0 {
			here := *kind
			here.Logs = kind.BlamedLogs
			r.kinds[kind.Name] = &here
		}
	}
	return r
}

// Facts returns the lines to publish.
func (r *Reader) Facts() health.Facts {
	if facts := r.facts.Load(); facts != nil {
		return *facts
	}
	return nil
}

// Run reads logs until ctx ends.
func (r *Reader) Run(ctx context.Context) {
	for wake.Wait(ctx, beat.After(interval)) {
		r.Update(ctx)
	}
}

// Update reads the logs that are due, and forgets the lines of problems that are over.
func (r *Reader) Update(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, interval)
	defer cancel()
	_, _ = r.caller.Do(ctx, func(func(string)) (struct{}, error) { // the problems stand without a line
		view := r.view()
		r.searches = r.findSearches(&view)
		var facts health.Facts
		for i := range r.searches {
			s := &r.searches[i]
			s.readIfDue(ctx, r.files, view.Time)
			if s.line != nil {
				value, _ := json.Marshal(s.line) // it has only texts
				facts = append(facts, health.Fact{Name: health.BlamedLog, Subject: s.factSubject, Value: string(value)})
			}
		}
		r.facts.Store(&facts)
		return struct{}{}, nil
	})
}

func (s *search) readIfDue(ctx context.Context, files nodefiles.Files, now time.Time) {
	if now.Before(s.due) {
		return
	}
	s.problem.Observed = now
	line := lasterror.Find(ctx, files, s.kind, &s.problem)
	if ctx.Err() != nil { // the line was chosen from a part of the log
		return
	}
	if line != nil {
		line.Time = time.Time{} // facts have no ages, and this node's clock may be wrong
	}
	s.line = line
	s.due = lasterror.NextSearch(&s.problem)
}

// findSearches returns the searches for the present problems, and continues those that have begun.
func (r *Reader) findSearches(view *clusterview.View) (searches []search) {
	self := slices.IndexFunc(view.Nodes, func(n clusterview.Node) bool { return n.Name == view.Self })
	if self < 0 {
		return nil
	}
	for i := range view.Nodes {
		n := &view.Nodes[i]
		if !n.Up || n.Snapshot == nil {
			continue
		}
		for j := range n.Snapshot.Results {
			for _, s := range r.searchesFor(&n.Snapshot.Results[j], &view.Nodes[self]) {
				isSame := func(other search) bool { return other.factSubject == s.factSubject }
				if len(searches) == maxSearches || slices.ContainsFunc(searches, isSame) {
					continue
				}
				if begun := slices.IndexFunc(r.searches, isSame); begun >= 0 {
					s = r.searches[begun]
				}
				searches = append(searches, s)
			}
		}
	}
	return searches
}

// searchesFor returns a search for each blame of a problem that is about this node or about a system pod.
func (r *Reader) searchesFor(problem *health.Result, self *clusterview.Node) (searches []search) {
	kind := r.kinds[faultOf(problem)]
	isFault := problem.Status == health.Warning || problem.Status == health.Critical
	isOtherEtcd := problem.Names[fault.EtcdPurposeBlank] != "" // where its member logs is not known
	namesSelf := func(blamed fault.Suspect) bool { return isNameOf(self, blamed.Where) }
	if kind == nil || !isFault || isOtherEtcd || !slices.ContainsFunc(problem.Blames, namesSelf) {
		return nil
	}
	for _, blamed := range problem.Blames {
		s := search{factSubject: factSubject(problem, blamed), kind: kind}
		s.problem = health.Result{Form: problem.Form, Began: cmp.Or(problem.Began, problem.Since)}
		isPod := blamed.Fault == fault.Pods && isSystemPod(blamed.Where)
		if isPod {
			s.problem.Subject = blamed.Where
		}
		hasLog := slices.ContainsFunc(kind.LogsFor(problem.Form), func(log fault.Log) bool { return log.SubjectPod == isPod })
		isMeant := isPod || namesSelf(blamed)
		if hasLog && isMeant {
			searches = append(searches, s)
		}
	}
	return searches
}

// isNameOf reports whether a name or address, with a port or without, is that of a node.
func isNameOf(n *clusterview.Node, where string) bool {
	names := []string{n.Name, n.KubernetesName(), hostaddr.Host(n.Member.Gossip), hostaddr.Host(n.Member.Transport)}
	return where != "" && slices.Contains(names, hostaddr.Host(where))
}

// isSystemPod takes NAMESPACE/NAME. No other node can make this one read the log of an application, or another file.
func isSystemPod(pod string) bool {
	namespace, name, _ := strings.Cut(pod, "/")
	return slices.Contains(addon.Namespaces(), namespace) && len(validation.IsDNS1123Subdomain(name)) == 0
}
