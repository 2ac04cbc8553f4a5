package podstart

import (
	"cmp"
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/grapevine-mesh/grapevine/collectors/check"
)

const (
	maxInquiries = 4 // pods in one run
	// The longer a pod has waited, the more rarely the API server is asked about it.
	minInquiryPause = 15 * time.Second
	maxInquiryPause = 5 * time.Minute
)

// inquiry is what the API server and the log of the kubelet have said about a waiting pod.
type inquiry struct {
	event        event
	eventsRead   bool
	eventsDenied bool // as they are to a kubelet without a service account
	volumes      []volume
	next         time.Time // when its volumes and the log are read again
	nextEvents   time.Time // when it asks for a turn to read its events again
}

func (p *waitingPod) lacksReason() bool {
	lacksPullError := p.stage == pullFailed && p.pullError == ""
	return lacksPullError || p.stage == creating || p.stage == noStatus
}

func (p *waitingPod) needsEvents(now time.Time) bool {
	mayHaveEvents := p.stage != noStatus && !p.eventsDenied
	return p.lacksReason() && mayHaveEvents && !now.Before(p.nextEvents)
}

func (p *waitingPod) nextInquiry(now time.Time) time.Time {
	return now.Add(min(max(now.Sub(p.since)/4, minInquiryPause), maxInquiryPause))
}

// inquire asks about a few of the pods that are due. An error means that the API server does not work.
func (t *Tracker) inquire(ctx context.Context, now time.Time, pods group, mayReadEvents bool) error {
	due := pods.filter(func(p *waitingPod) bool {
		if mayReadEvents {
			return p.needsEvents(now)
		}
		return p.lacksReason() && !now.Before(p.next)
	})
	if len(due) == 0 {
		return nil
	}
	ctx, cancel := check.Part(ctx, 0.9)
	defer cancel()
	// This request also fails if etcd has no quorum, which the watch does not notice.
	node, err := t.API.Node(ctx, t.Node)
	if isFailure(err) {
		return err
	}
	t.node = *cmp.Or(node, &corev1.Node{})
	due = due.sample()
	for _, p := range due {
		// If the volumes cannot be read now, the pod is judged by what is known, and stays due.
		if t.readVolumes(ctx, p) == nil {
			p.next = p.nextInquiry(now)
		}
	}
	var answered group
	if mayReadEvents {
		answered = t.readEvents(ctx, now, due)
	}
	t.readLog(ctx, inStage(pods, creating).filter(func(p *waitingPod) bool { return !slices.Contains(answered, p) }))
	return nil
}

// sample chooses the pods to ask about. The replicas of one application do not keep the others waiting.
func (g group) sample() group {
	slices.SortStableFunc(g, func(a, b *waitingPod) int { return a.next.Compare(b.next) })
	g.alternate(applicationOf)
	g.alternate(namespaceOf)
	return g[:min(len(g), maxInquiries)]
}

// alternate sorts the first pod with each value before the second pod with any.
func (g group) alternate(valueOf func(*corev1.Pod) string) {
	seen := map[string]int{}
	position := map[*waitingPod]int{}
	for _, p := range g {
		position[p] = seen[valueOf(p.Pod)]
		seen[valueOf(p.Pod)]++
	}
	slices.SortStableFunc(g, func(a, b *waitingPod) int { return position[a] - position[b] })
}

// isFailure is false if an object is only missing or forbidden.
func isFailure(err error) bool {
	return err != nil && !apierrors.IsForbidden(err) && !apierrors.IsNotFound(err)
}

// get reads an object. It is no error if that is missing or forbidden.
func (t *Tracker) get(ctx context.Context, path string, into any) (found bool, err error) {
	err = t.API.Get(ctx, path, into)
	if isFailure(err) {
		return false, err
	}
	return err == nil, nil
}
