package cluster

import (
	"context"
	"time"
)

// nodeStartTime is how long a new node may take to accept pods. Nothing excuses a pod that has waited longer.
const nodeStartTime = 10 * time.Minute

// The reasons of the events in which Cluster Autoscaler and Karpenter say whether they add a node for a pod.
const (
	scaleUpEvent   = "TriggeredScaleUp"
	nominatedEvent = "Nominated"
	noScaleUpEvent = "NotTriggerScaleUp"
)

// growth finds the pods for which nodes are being added. It has to get the oldest pod first.
type growth struct {
	objects *objects
	now     time.Time

	spaces    []size          // what is left of the nodes that are starting
	isOrdered map[string]bool // by namespace, as the events of its oldest pod say
	announced time.Time       // when an autoscaler first announced a node for one of those pods
}

// newGrowth takes the time since which the oldest pod waits.
func newGrowth(o *objects, nodes []node, since, now time.Time) *growth {
	g := &growth{objects: o, now: now, isOrdered: map[string]bool{}}
	for _, n := range nodes {
		isStarting := n.isFailing || n.created.After(since)
		if isStarting && now.Sub(n.created) < nodeStartTime {
			g.spaces = append(g.spaces, n.size)
		}
	}
	return g
}

// excuses reports whether a node for the pod is starting, or has been announced.
func (g *growth) excuses(ctx context.Context, pod waitingPod) (bool, error) {
	if g.now.Sub(pod.since) >= nodeStartTime {
		return false, nil
	}
	if pod.size.take(g.spaces) {
		return true, nil
	}
	if isOrdered, isKnown := g.isOrdered[pod.namespace]; isKnown {
		return isOrdered, nil
	}
	if len(g.isOrdered) == maxFindings { // an autoscaler works for nearly all that were asked
		return true, nil
	}
	isOrdered, err := g.askAutoscaler(ctx, pod)
	g.isOrdered[pod.namespace] = isOrdered
	return isOrdered, err
}

func (g *growth) askAutoscaler(ctx context.Context, pod waitingPod) (bool, error) {
	o := g.objects
	last, err := o.events.newest(ctx, o.api, g.now, pod.namespace, pod.uid, scaleUpEvent, nominatedEvent, noScaleUpEvent)
	switch last.reason {
	case "": // a pod gets no event if it fits on a node that was ordered before
		return !g.announced.IsZero() && !g.announced.After(pod.since), err
	case noScaleUpEvent:
		return false, nil
	}
	if g.announced.IsZero() || last.at.Before(g.announced) {
		g.announced = last.at
	}
	return true, nil
}
