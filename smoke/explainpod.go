package smoke

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
)

// importHint says what to do about an image that is not on a node.
const importHint = "load it there: grapevine image | ctr -n k8s.io images import -"

// explainPod says why a pod has not reached the state that the run waits for.
func (r *run) explainPod(ctx context.Context, p *corev1.Pod) verdict {
	ctx, cancel := explanationContext(ctx)
	defer cancel()
	node := targetNode(p)
	if !isScheduled(p) {
		if c := kubestatus.PodCondition(p, corev1.PodScheduled); c.Status == corev1.ConditionFalse {
			// The scheduler works, and the node is full.
			return verdictf(health.Warning, "the scheduler cannot fit the pod on %s: %s", node, text.Clip(c.Message, 300)).onNodes(node)
		}
		return verdictf(health.Critical, "no scheduler has processed the pod %s/%s for %s", p.Namespace, p.Name, node)
	}
	if !isAccepted(p) {
		return verdictf(health.Critical, "the kubelet on %s has not accepted the pod: it or its container runtime hangs%s", node, r.readNodeProblem(ctx, node)).onNodes(node)
	}
	if lacksLoadedImage(p) { // as on a new node; it says nothing about the cluster
		return verdictf(health.Unknown, "the image %s is not loaded on %s: run make deploy again, or there: grapevine image --name=%[1]s | ctr -n k8s.io images import -",
			r.settings.Image, node).onNodes(node)
	}
	return verdict{
		status:     health.Critical,
		reason:     r.explainContainer(ctx, p),
		nodes:      []string{node},
		namesNodes: true,
	}
}

// explainContainer says why the container of a pod does not run, or does not end.
func (r *run) explainContainer(ctx context.Context, p *corev1.Pod) string {
	container := smokeContainer(p)
	state := container.State
	switch {
	case container.Name == "" && p.Status.Phase == corev1.PodFailed:
		return "the pod was rejected: " + p.Status.Reason + ", " + text.Clip(p.Status.Message, 300)
	case state.Waiting != nil && kubestatus.IsPullFailure(state.Waiting.Reason):
		return fmt.Sprintf("the image %s is missing and cannot be pulled (%s: %s); %s",
			r.settings.Image, state.Waiting.Reason, text.Clip(state.Waiting.Message, 250), importHint)
	case state.Terminated != nil:
		return fmt.Sprintf("the container of %s exited with code %d (%s): %s",
			p.Name, state.Terminated.ExitCode, state.Terminated.Reason, text.Clip(state.Terminated.Message, 300))
	case state.Running != nil:
		return "the container of " + p.Name + " runs, but has no address or does not end"
	}
	warning, isPulling := r.readEvents(ctx, string(p.UID))
	switch {
	case isPulling || namesPullFailure(warning):
		return fmt.Sprintf("the image %s is missing, and was not pulled in time: %s; %s", r.settings.Image, warning, importHint)
	case warning != "":
		return "the container of " + p.Name + " does not start: " + warning
	}
	return "the container of " + p.Name + " does not start, and the runtime does not say why" + r.readNodeProblem(ctx, p.Spec.NodeName)
}

// namesPullFailure reports whether the message of an event has such a reason, as in "Error: ErrImagePull".
func namesPullFailure(message string) bool {
	words := strings.FieldsFunc(message, func(r rune) bool { return !unicode.IsLetter(r) })
	return slices.ContainsFunc(words, kubestatus.IsPullFailure)
}

// targetNode returns the only node that a pod of a run can be assigned to: see nodeAffinity.
func targetNode(p *corev1.Pod) string {
	terms := p.Spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms
	return terms[0].MatchFields[0].Values[0]
}

// explanationContext returns a context for requests that explain a failure. The context of the
// step may have ended.
func explanationContext(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), 3*time.Second)
}

// readNodeProblem returns a colon and why a node is not ready, as its kubelet reports it. It
// returns "" if the node is ready or cannot be read.
func (r *run) readNodeProblem(ctx context.Context, name string) string {
	node, err := r.client.Node(ctx, name)
	if err != nil {
		return ""
	}
	ready := kubestatus.ReadyCondition(node)
	if ready.Status == "" || ready.Status == corev1.ConditionTrue {
		return ""
	}
	return ": " + text.Clip(ready.Message, 200)
}

// readEvents returns the latest warning about an object, and whether an image is being pulled for
// it. Both are empty if this user may not read events.
func (r *run) readEvents(ctx context.Context, uid string) (warning string, isPulling bool) {
	events, err := r.client.EventsOf(ctx, r.settings.Namespace, uid)
	if err != nil {
		return "", false
	}
	pullStarted := false
	pullEnded := false
	for i := range events {
		event := &events[i]
		switch event.Reason {
		case "Pulling":
			pullStarted = true
		case "Pulled":
			pullEnded = true
		}
		if event.Type == corev1.EventTypeWarning {
			warning = event.Reason + ", " + text.Clip(event.Message, 400)
		}
	}
	return warning, pullStarted && !pullEnded
}
