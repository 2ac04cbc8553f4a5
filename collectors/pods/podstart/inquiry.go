package podstart

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

const (
	maxInquiries = 4 // pods in one run
	// The longer a pod has waited, the more rarely the API server is asked about it.
	minInquiryPause = 15 * time.Second
	maxInquiryPause = 5 * time.Minute
)

// The reasons of events.
const (
	sandboxFailed   = "FailedCreatePodSandBox"
	cgroupFailed    = "FailedCreatePodContainer"
	networkNotReady = "NetworkNotReady"
	mountFailed     = "FailedMount"
	attachFailed    = "FailedAttachVolume"
	mapFailed       = "FailedMapVolume"
	attached        = "SuccessfulAttachVolume"
	pulling         = "Pulling"
)

// event is the last thing that happened to a pod. Only a failure has a message.
type event struct{ reason, message string }

func (e event) isVolumeFailure() bool {
	return e.reason == mountFailed || e.reason == attachFailed || e.reason == mapFailed
}

// inquiry is what the API server has said about a waiting pod.
type inquiry struct {
	event        event
	eventsDenied bool // as they are to a kubelet without a service account
	volumes      []volume
	next         time.Time
}

// inquire asks about the pods that are due. An error means that the API server does not work.
func (t *Tracker) inquire(ctx context.Context, now time.Time, pods group) error {
	due := pods.filter(func(p *waitingPod) bool {
		lacksPullError := p.stage == pullFailed && p.pullError == ""
		lacksReason := lacksPullError || p.stage == creating || p.stage == noStatus
		return lacksReason && !now.Before(p.next)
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
	slices.SortStableFunc(due, func(a, b *waitingPod) int { return a.next.Compare(b.next) })
	for _, p := range due[:min(len(due), maxInquiries)] {
		// If the details cannot be read now, the pod is judged by what is known, and stays due.
		if t.readEvents(ctx, p) == nil && t.readVolumes(ctx, p) == nil {
			p.next = now.Add(min(max(now.Sub(p.since)/4, minInquiryPause), maxInquiryPause))
		}
	}
	return nil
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

func (t *Tracker) readEvents(ctx context.Context, p *waitingPod) error {
	if p.eventsDenied || p.stage == noStatus {
		return nil
	}
	events, err := t.API.EventsOf(ctx, p.Namespace, LocalUID(p.Pod))
	if isFailure(err) {
		return err
	}
	p.eventsDenied = err != nil
	for i := range events {
		p.recordEvent(&events[i])
	}
	return nil
}

func (p *waitingPod) recordEvent(e *corev1.Event) {
	if p.stage == pullFailed {
		if strings.HasPrefix(e.Message, "Failed to pull image") {
			p.pullError = e.Message
		}
		return
	}
	// The general timeout would hide the error of the driver.
	if kube.LastSeen(e).Before(p.since) || generalMountError.MatchString(e.Message) {
		return
	}
	switch e.Reason {
	case pulling, attached:
		p.event = event{reason: e.Reason}
	case sandboxFailed, cgroupFailed, networkNotReady, mountFailed, attachFailed, mapFailed:
		p.event = event{e.Reason, e.Message}
	}
}
