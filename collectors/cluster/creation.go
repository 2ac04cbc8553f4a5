package cluster

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// maxNamedNodes leaves room for one more blame among the eight that other agents read of a result.
const maxNamedNodes = 7

// incomplete is a system workload that lacks pods.
type incomplete struct {
	workload
	since time.Time

	// Of a DaemonSet, which has no condition for a refusal:
	lastRefusal string                           // it stays when its event expires
	podNodes    *kube.Mirror[corev1.Pod, string] // nil until it is needed
}

// broken returns the fault that follows from the lack.
func (w *incomplete) broken() fault.Name {
	isAnyPodEnough := w.missing <= 0 || w.program.NeedsOneReplica() // as in any Deployment
	if isAnyPodEnough && w.available > 0 {
		return fault.Nothing
	}
	return fault.BrokenBy(w.program)
}

func (w *incomplete) status() health.Status {
	if w.broken() == fault.Nothing {
		return health.Warning
	}
	return health.Critical
}

// checkCreation reports system workloads whose pods the API server refuses.
func (o *objects) checkCreation(ctx context.Context, r *report) error {
	var refused []*incomplete
	var errs []error
	for _, w := range check.AtMost(r.Report, maxFindings, "workloads that lack pods", o.findIncomplete(r.Now())) {
		if w.refusal == "" {
			errs = append(errs, o.readRefusal(ctx, w, r.Now()))
		}
		if w.refusal != "" || w.lastRefusal != "" {
			refused = append(refused, w)
		}
	}
	nodes := check.Map(refused, func(w *incomplete) []string { return o.findBareNodes(ctx, w) })
	for i, w := range refused {
		w.report(r.about(fault.CreationKind, w.String(), "pods of "+w.String()), nodes[i])
	}
	return errors.Join(errs...)
}

// report takes the nodes without a pod of a DaemonSet, if they are known.
func (w *incomplete) report(subject *check.Subject, nodes []string) {
	details := cmp.Or(w.refusal, w.lastRefusal)
	if len(nodes) > 0 {
		details += ". There is none on " + text.List(nodes, 3)
	}
	finding := subject.Find(w.status(), "cannot be created: %s", details).Is(fault.RefusedPods).Breaks(w.broken())
	named := nodes[:min(len(nodes), maxNamedNodes)]
	for _, name := range named {
		finding.Blames(fault.Creation, name)
	}
	if w.missing > len(named) {
		finding.Blames(fault.Creation) // on nodes that are not named
	}
}

// findIncomplete returns the system workloads that have lacked pods for a while, the worst first.
func (o *objects) findIncomplete(now time.Time) (found []*incomplete) {
	system := o.newSystem()
	all := map[string]*incomplete{}
	for _, w := range o.workloads() {
		lacksPods := w.refusal != "" || w.missing > 0
		if !lacksPods || !system.has(w.namespace, w.program) {
			continue
		}
		current := cmp.Or(o.incomplete[w.String()+w.uid], &incomplete{since: cmp.Or(w.refusedSince, now)})
		current.workload = w
		all[w.String()+w.uid] = current
		if now.Sub(current.since) >= patience {
			found = append(found, current)
		}
	}
	o.incomplete = all
	slices.SortStableFunc(found, func(a, b *incomplete) int { return cmp.Or(b.status().Compare(a.status()), a.since.Compare(b.since)) })
	return found
}

// readRefusal follows the events of a DaemonSet.
func (o *objects) readRefusal(ctx context.Context, w *incomplete, now time.Time) error {
	const failed, succeeded = "FailedCreate", "SuccessfulCreate"
	last, err := o.events.newest(ctx, o.api, now, w.namespace, w.uid, failed, succeeded)
	switch last.reason {
	case failed:
		w.lastRefusal = quote(last.message)
	case succeeded:
		w.lastRefusal = ""
	}
	return err
}

// findBareNodes returns the nodes on which a needed DaemonSet lacks its pod. It returns none if the DaemonSet is not meant
// for all nodes, or if its pods cannot be read.
func (o *objects) findBareNodes(ctx context.Context, w *incomplete) (names []string) {
	if w.missing <= 0 || w.broken() == fault.Nothing {
		return nil
	}
	if w.podNodes == nil {
		path := "/api/v1/namespaces/" + url.PathEscape(w.namespace) + "/pods"
		w.podNodes = new(newMirror(path, func(pod *corev1.Pod) (string, bool) { return pod.Spec.NodeName, true }))
		w.podNodes.Labels = w.selector
	}
	_ = w.podNodes.Update(ctx, o.api) // old data counts only while it agrees with the DaemonSet
	hasPod := map[string]bool{}
	for _, name := range w.podNodes.Kept {
		hasPod[name] = true
	}
	for _, n := range o.nodes.All() {
		if !hasPod[n.name] {
			names = append(names, n.name)
		}
	}
	if len(names) != w.missing {
		return nil
	}
	return names
}
