package cluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

const (
	// severalNamespaces whose pods lack the same thing show a fault of the cluster.
	severalNamespaces = 3
	// sameIncident is the time within which things have to begin to count as related.
	sameIncident = time.Hour
)

// shortage is a group of pods that may fit nowhere because of the cluster.
type shortage struct {
	pods       []waitingPod // the oldest first
	lack       lack         // if they have one in common
	namespaces int          // how many have to wait

	status  health.Status
	summary string       // continues "pods"
	taint   corev1.Taint // that all workers have
	form    fault.Form   // by the sort of that taint; empty without one
}

func (o *objects) checkScheduling(ctx context.Context, r *report) error {
	if o.pods.Kept == nil || o.nodes.Kept == nil || o.deployments.Kept == nil || o.daemonSets.Kept == nil {
		r.Pending()
		return nil
	}
	pods := podsWhere(o.pods.All(), func(p waitingPod) bool { return !p.isUnseen && r.Now().Sub(p.since) >= patience })
	slices.SortStableFunc(pods, func(a, b waitingPod) int { return a.since.Compare(b.since) })
	unschedulablePods.Set(r.Report, float64(len(pods)))
	nodes := o.nodes.All()
	needed, other := o.findSystemPods(pods)

	isExcused := false
	for _, s := range slices.Concat(o.findClosedNodes(pods, nodes), findCommonLacks(pods, nodes), []shortage{needed, other}) {
		if last, _ := s.findProof(nil); last == nil { // without excuses, which cost requests
			continue
		}
		added := newGrowth(o, nodes, s.pods[0].since, r.Now())
		last, err := s.findProof(func(pod waitingPod) (bool, error) { return added.excuses(ctx, pod) })
		if err != nil {
			return err
		}
		if last != nil {
			finding := s.report(r.about(fault.SchedulingKind, "scheduling", "pods"), last, nodes)
			o.blameRemover(finding, s.taint)
			addBroken(finding, &s, needed.pods)
			return nil
		}
		isExcused = true
	}
	subject := r.about(fault.SchedulingKind, "scheduling", "pods")
	if isExcused {
		subject.Note("pods wait for nodes that are being added")
	}
	return nil
}

// findProof returns the pod since which enough namespaces wait, or nil. isExcused may be nil.
func (s *shortage) findProof(isExcused func(waitingPod) (bool, error)) (*waitingPod, error) {
	// Forgotten pods with a wrong storage class add up over the months. A lack of room is true however long it has lasted.
	mayBeLeftovers := s.lack != room && s.lack != openNode
	waiting := map[string]time.Time{}
	for _, pod := range s.pods {
		if isExcused != nil {
			excused, err := isExcused(pod)
			if err != nil {
				return nil, err
			}
			if excused {
				continue
			}
		}
		if mayBeLeftovers {
			maps.DeleteFunc(waiting, func(_ string, since time.Time) bool { return pod.since.Sub(since) >= sameIncident })
		}
		waiting[pod.namespace] = pod.since
		if len(waiting) == s.namespaces {
			return &pod, nil
		}
	}
	return nil, nil
}

// report takes the pod that has completed the proof.
func (s *shortage) report(subject *check.Subject, last *waitingPod, nodes []node) *check.Finding {
	details := fmt.Sprintf("%d waiting, such as %s. The scheduler says: %s", len(s.pods), last, last.reason)
	if s.form != "" {
		return subject.Find(s.status, "%s: %s; %s", s.summary, s.taint.ToString(), details).Is(s.form)
	}
	finding := subject.Find(s.status, "%s: %s", s.summary, details)
	failed := slices.DeleteFunc(slices.Clone(nodes), func(n node) bool { return !n.mayExplain(last) })
	if len(failed) == 0 {
		return finding.Is(fault.NoFittingNode)
	}
	for _, n := range failed[:min(len(failed), maxNamedNodes)] {
		finding.Suspects(fault.Kubelet, n.name)
	}
	return finding
}

// mayExplain reports whether the pod waits because the node fails. The cluster has done without a node that failed
// long before, and was full before a node that failed later.
func (n *node) mayExplain(pod *waitingPod) bool {
	before := pod.since.Sub(n.failingSince)
	failedJustBefore := before > -patience && before < sameIncident
	isRelated := failedJustBefore || pod.lack == openNode
	return n.isFailing && isRelated
}

// addBroken says which functions of the cluster fail because their pods are in the shortage.
func addBroken(finding *check.Finding, s *shortage, needed []waitingPod) {
	if s.status != health.Critical {
		finding.Breaks()
		return
	}
	inShortage := map[string]bool{}
	for _, pod := range s.pods {
		inShortage[pod.String()] = true
	}
	var broken []fault.Name
	for _, pod := range needed {
		if name := fault.BrokenBy(pod.program); inShortage[pod.String()] && !slices.Contains(broken, name) {
			broken = append(broken, name)
		}
	}
	if len(broken) > 0 {
		finding.Breaks(broken...).Blames(fault.Scheduling)
	}
}

// findClosedNodes finds ordinary pods that are kept from all workers by one taint.
func (o *objects) findClosedNodes(pods []waitingPod, nodes []node) (found []shortage) {
	for _, taint := range firstFew(commonBarriers(nodes)) {
		s := shortage{
			pods:       podsWhere(pods, func(p waitingPod) bool { return !p.isSelective && !p.tolerates(taint) }),
			lack:       openNode,
			namespaces: 1,
			status:     health.Critical,
			summary:    "cannot be scheduled, because all workers have a taint",
			taint:      taint,
			form:       o.formOfTaint(taint),
		}
		if taint.Key == corev1.TaintNodeUnschedulable {
			s.summary = "cannot be scheduled, because all workers are cordoned"
		}
		if s.form == fault.AwaitedProgram {
			s.summary = "wait for " + removerOf(taint).name + " to remove a taint"
		}
		if s.form == fault.ReservedNodes { // then it is an application's mistake not to tolerate it
			s.namespaces = severalNamespaces
		}
		found = append(found, s)
	}
	return found
}

// findCommonLacks finds pods that lack the same thing. A pod that no empty node could hold is a mistake of its application.
func findCommonLacks(pods []waitingPod, nodes []node) (found []shortage) {
	isTooLarge := func(pod waitingPod) bool {
		return pod.lack == room && len(nodes) > 0 && !slices.ContainsFunc(nodes, func(n node) bool { return pod.size.fitsInto(n.size) })
	}
	byLack := map[lack][]waitingPod{}
	for _, pod := range pods {
		if pod.lack != ownRule && !isTooLarge(pod) {
			byLack[pod.lack] = append(byLack[pod.lack], pod)
		}
	}
	for _, lacking := range slices.Sorted(maps.Keys(byLack)) {
		found = append(found, shortage{
			pods: byLack[lacking], lack: lacking, namespaces: severalNamespaces,
			status: health.Critical, summary: "of several namespaces fit on no node",
		})
	}
	return found
}

// findSystemPods finds the system pods that the cluster needs, and the other ones. It leaves out the spare replicas
// of a Deployment that is available.
func (o *objects) findSystemPods(pods []waitingPod) (needed, other shortage) {
	needed = shortage{namespaces: 1, status: health.Critical, summary: "of the system fit on no node"}
	other = needed
	other.status = health.Warning
	system := o.newSystem()
	for _, pod := range pods {
		name := pod.namespace + "/" + pod.workload
		hasStandby := pod.program.NeedsOneReplica() && o.daemonSets.Kept[name].available > 0
		isSpare := o.deployments.Kept[name].available > 0 || hasStandby
		switch {
		case isSpare || !system.has(pod.namespace, pod.program):
		case fault.BrokenBy(pod.program) == fault.Nothing:
			other.pods = append(other.pods, pod)
		default:
			needed.pods = append(needed.pods, pod)
		}
	}
	return needed, other
}
