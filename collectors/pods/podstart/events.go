package podstart

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// EventsJob names the queue of the agents that want to read events. For each request, the API server reads all events
// of a namespace from etcd.
const EventsJob = "pod-events"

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
type event struct {
	reason, message string
	time            time.Time
}

func (e event) isVolumeFailure() bool {
	return e.reason == mountFailed || e.reason == attachFailed || e.reason == mapFailed
}

// readEvents returns the pods whose events it has read.
func (t *Tracker) readEvents(ctx context.Context, now time.Time, pods group) (answered group) {
	ctx, cancel := check.Part(ctx, 0.8) // the rest is for the log
	defer cancel()
	for _, p := range pods {
		events, err := t.API.EventsOf(ctx, p.Namespace, LocalUID(p.Pod))
		p.nextEvents = p.nextInquiry(now) // also after a timeout: the API server has done the work
		if err != nil {
			p.eventsDenied = !isFailure(err)
			continue
		}
		p.eventsRead = true
		answered = append(answered, p)
		for i := range events {
			p.record(event{events[i].Reason, events[i].Message, kube.LastSeen(&events[i])})
		}
	}
	return answered
}

// loggedEvents has the beginnings of the errors that the kubelet logs when it writes an event.
var loggedEvents = []struct{ context, beginning, reason string }{
	{"", "MountVolume.", mountFailed},
	{"", "MapVolume.", mapFailed},
	{"CreatePodSandbox for pod failed: ", "", sandboxFailed},
	{"Error syncing pod, skipping: ", "network is not ready", networkNotReady},
	{"Error syncing pod, skipping: ", "failed to ensure that the pod", cgroupFailed},
}

// readLog takes from the log of the kubelet what the events of the pods would say. It lacks the errors of attachments.
func (t *Tracker) readLog(ctx context.Context, pods group) {
	if len(pods) == 0 || t.Log == nil {
		return
	}
	byName := map[string]*waitingPod{}
	for _, p := range pods {
		byName[p.Namespace+"/"+p.Name] = p
		byName[LocalUID(p.Pod)] = p
	}
	for _, line := range t.Log(ctx, t.Files) {
		p := byName[cmp.Or(line.UID, line.Pod)]
		if p == nil {
			continue
		}
		for _, logged := range loggedEvents {
			if strings.HasPrefix(line.Text, logged.context+logged.beginning) {
				p.record(event{logged.reason, strings.TrimPrefix(line.Text, logged.context), line.Time})
			}
		}
	}
}

func (p *waitingPod) record(e event) {
	if p.stage == pullFailed {
		if strings.HasPrefix(e.message, "Failed to pull image") {
			p.pullError = e.message
		}
		return
	}
	isOutdated := e.time.Before(p.since) || e.time.Before(p.event.time)
	// The general timeout would hide the error of the driver.
	if isOutdated || generalMountError.MatchString(e.message) {
		return
	}
	switch e.reason {
	case pulling, attached:
		p.event = event{reason: e.reason, time: e.time}
	case sandboxFailed, cgroupFailed, networkNotReady, mountFailed, attachFailed, mapFailed:
		p.event = e
	}
}

// noEvidence says why the reason for which pods wait is not known.
const noEvidence = "neither their events nor an error in the log of the kubelet could be read"

// unexplained returns the pods of those applications of which neither events nor errors are known.
func (g group) unexplained() group {
	explained := map[string]bool{}
	for _, p := range g {
		if p.isExplained() {
			explained[applicationOf(p.Pod)] = true
		}
	}
	return g.filter(func(p *waitingPod) bool { return !explained[applicationOf(p.Pod)] })
}

func (p *waitingPod) isExplained() bool { return p.eventsRead || p.event.message != "" }
