package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

const (
	// severalNamespaces whose pods wait for one reason show a fault of the cluster, if they began within sameIncident.
	severalNamespaces = 3
	sameIncident      = time.Hour
	// nodeStartTime is how long a new node may take to accept pods.
	nodeStartTime = 10 * time.Minute
)

// shortage is a group of pods that fit nowhere because of the cluster.
type shortage struct {
	pods    []waitingPod // the newest first
	form    fault.Form
	status  health.Status
	summary string // continues "pods"
	taint   string // that all workers have
}

func (o *objects) checkScheduling(ctx context.Context, r *report) error {
	if o.pods.Kept == nil || o.nodes.Kept == nil || o.deployments.Kept == nil {
		r.Pending()
		return nil
	}
	pods := podsWhere(o.pods.All(), func(p waitingPod) bool { return !p.isUnseen && r.Now().Sub(p.since) >= patience })
	slices.SortStableFunc(pods, func(a, b waitingPod) int { return b.since.Compare(a.since) })
	unschedulablePods.Set(r.Report, float64(len(pods)))
	nodes := o.nodes.All()
	found := cmp.Or(findClosedNodes(pods, nodes), findCommonReason(pods), o.findSystemPods(pods))
	if found == nil {
		r.about(fault.SchedulingKind, "scheduling", "pods")
		return nil
	}
	isGrowing, err := o.isGrowing(ctx, r.Now(), found.pods, nodes)
	if err != nil {
		return err
	}
	subject := r.about(fault.SchedulingKind, "scheduling", "pods")
	if isGrowing {
		subject.Note("pods wait for nodes that are being added")
		return nil
	}
	found.report(subject, failingNodes(nodes))
	return nil
}

func (s *shortage) report(subject *check.Subject, failing []string) {
	details := fmt.Sprintf("%d waiting, such as %s. The scheduler says: %s", len(s.pods), s.pods[0], s.pods[0].reason)
	switch {
	case s.taint != "":
		subject.Critical("%s: %s; %s", s.summary, s.taint, details).Is(s.form)
	case len(failing) == 0:
		subject.Find(s.status, "%s: %s", s.summary, details).Is(s.form)
	default: // the failing nodes are the incident
		finding := subject.Warning("%s: %s", s.summary, details)
		for _, name := range failing {
			finding.Blames(fault.Kubelet, name)
		}
	}
}

// findClosedNodes finds ordinary pods that are kept from all workers by one taint.
func findClosedNodes(pods []waitingPod, nodes []node) *shortage {
	for _, taint := range commonBarriers(nodes) {
		barred := podsWhere(pods, func(p waitingPod) bool { return !p.isSelective && !p.tolerates(taint) })
		if len(barred) == 0 {
			continue
		}
		summary := "cannot be scheduled, because all workers have a taint"
		if taint.Key == corev1.TaintNodeUnschedulable {
			summary = "cannot be scheduled, because all workers are cordoned"
		}
		return &shortage{pods: barred, form: fault.ClosedNodes, status: health.Critical, summary: summary, taint: taint.ToString()}
	}
	return nil
}

// findCommonReason finds ordinary pods of several namespaces that wait for the same reason.
func findCommonReason(pods []waitingPod) *shortage {
	newest := map[string]time.Time{}
	namespaces := map[string][]string{}
	for _, pod := range pods {
		if pod.isSelective || slices.Contains(namespaces[pod.reason], pod.namespace) {
			continue
		}
		newest[pod.reason] = cmp.Or(newest[pod.reason], pod.since)
		if newest[pod.reason].Sub(pod.since) < sameIncident {
			namespaces[pod.reason] = append(namespaces[pod.reason], pod.namespace)
		}
		if len(namespaces[pod.reason]) == severalNamespaces {
			alike := podsWhere(pods, func(p waitingPod) bool { return p.reason == pod.reason })
			return &shortage{pods: alike, form: fault.NoFittingNode, status: health.Critical, summary: "of several namespaces fit on no node"}
		}
	}
	return nil
}

// findSystemPods finds system pods, except the spare replicas of a Deployment that is available.
func (o *objects) findSystemPods(pods []waitingPod) *shortage {
	system := podsWhere(pods, func(p waitingPod) bool {
		return o.isSystem(p.namespace) && o.deployments.Kept[p.namespace+"/"+p.deployment].Status.AvailableReplicas == 0
	})
	if len(system) == 0 {
		return nil
	}
	found := &shortage{pods: system, form: fault.NoFittingNode, status: health.Warning, summary: "of the system fit on no node"}
	if critical := podsWhere(system, func(p waitingPod) bool { return p.isCritical }); len(critical) > 0 {
		found.pods = critical
		found.status = health.Critical
	}
	return found
}

// isGrowing reports whether nodes are being added for pods: one is starting, or Cluster Autoscaler or Karpenter has announced one.
func (o *objects) isGrowing(ctx context.Context, now time.Time, pods []waitingPod, nodes []node) (bool, error) {
	recent := podsWhere(pods, func(p waitingPod) bool { return now.Sub(p.since) < eventLifetime })
	if len(recent) == 0 { // new nodes have not helped
		return false, nil
	}
	oldest := recent[len(recent)-1]
	for _, n := range nodes {
		isStarting := n.isFailing || n.created.After(oldest.since)
		if isStarting && now.Sub(n.created) < nodeStartTime {
			return true, nil
		}
	}
	// A pod gets no event if it fits on a node that was ordered for an older one.
	for _, pod := range []waitingPod{oldest, recent[0]} {
		announcement, err := o.events.newest(ctx, o.api, now, pod.namespace, pod.uid, "TriggeredScaleUp", "Nominated")
		if announcement != "" || err != nil {
			return err == nil, err
		}
	}
	return false, nil
}
