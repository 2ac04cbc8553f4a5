package podstart

import (
	"cmp"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// ObstacleKind is what keeps one pod from starting.
type ObstacleKind int

// The kinds of obstacles.
const (
	NoObstacle      ObstacleKind = iota
	Ignored                      // the kubelet has not reported on it
	Refused                      // the kubelet has not admitted it
	Preparing                    // it waits for volumes or its sandbox, without an error
	Pulling                      // it waits for its first image, without an error
	OwnSetting                   // the error names something that this pod asks for
	UnusualPod                   // it gets no sandbox, and asks for something that can cause that on a healthy node
	DamagedVolume                // its file system, path or options are wrong
	OwnVolume                    // a Secret, ConfigMap, path or service account is missing
	HeldVolume                   // another node has its volume
	NoDriver                     // the CSI driver is not registered on the node
	StorageFails                 // a volume cannot be attached, or its server does not answer
	MountFails                   // a volume cannot be mounted for another reason
	NoAddress                    // the network plugin has none left
	NoNetwork                    // the network plugin fails
	NodeFails                    // the kubelet or the runtime fails to set it up
	ImageNotFound                // the registry does not have it
	ImageDenied                  // the registry wants other credentials, or hides that it does not have it
	RegistryFails                // the registry, its mirror or the proxy
	RegistryUnknown              // the registry does not answer, but its name may be mistyped
	PullFails                    // for another reason, or for one that is not known
)

// Obstacle is what the status and the events of one pod say about its start.
type Obstacle struct {
	Kind    ObstacleKind
	Message string // the error as Kubernetes has it; it may contain secrets
	Image   string // that cannot be pulled
	Server  string // the host from which it cannot be pulled, or the CSI driver that is missing
}

// eventLead is how much earlier than the kubelet a controller may report on a pod.
const eventLead = time.Minute

// FindObstacle takes the events of the pod, the oldest first. It knows nothing of the node or of other pods.
func FindObstacle(pod *corev1.Pod, events []corev1.Event) Obstacle {
	p := &waitingPod{Pod: pod, stage: stageOf(pod), since: waitingSince(pod).Add(-eventLead)}
	for i := range events {
		p.record(event{events[i].Reason, events[i].Message, kube.LastSeen(&events[i])})
	}
	switch p.stage {
	case noStatus:
		return Obstacle{Kind: Ignored}
	case refused:
		return Obstacle{Kind: Refused, Message: pod.Status.Message}
	case pullFailed:
		return findPullObstacle(findFailedPull(pod).Image, cmp.Or(pullErrorOf(pod), p.pullError))
	case creating:
		o := Obstacle{Kind: p.kindOfEvent(), Message: p.event.message}
		if driver := noDriverError.FindStringSubmatch(o.Message); driver != nil {
			o.Kind = NoDriver
			o.Server = driver[1]
		}
		return o
	}
	return Obstacle{}
}

func (p *waitingPod) kindOfEvent() ObstacleKind {
	message := p.event.message
	switch {
	case p.event.reason == pulling:
		return Pulling
	case message == "":
		return Preparing
	case p.event.isVolumeFailure():
		return kindOfVolumeFailure(p.event)
	case noAddressError.MatchString(message):
		return NoAddress
	case p.event.reason == networkNotReady:
		return NoNetwork
	case podSettingError.MatchString(message), text.ContainsAny(message, "no runtime for", "sysctl", "network-attachment-definition"):
		return OwnSetting
	case p.peculiarity() == ownNetwork, p.peculiarity() != ordinary && !networkError.MatchString(message):
		return UnusualPod
	case networkError.MatchString(message):
		return NoNetwork
	}
	return NodeFails
}

func kindOfVolumeFailure(e event) ObstacleKind {
	switch {
	case noServiceAccountError.MatchString(e.message):
		return OwnVolume
	case tokenVolumeError.MatchString(e.message), strings.Contains(e.message, "cache: timed out"):
		return NodeFails
	case ownVolumeError.MatchString(e.message) && e.reason == attachFailed:
		return HeldVolume
	case ownVolumeError.MatchString(e.message):
		return OwnVolume
	case e.reason == attachFailed, connectionError.MatchString(e.message):
		return StorageFails
	case text.ContainsAny(e.message, "fsck", "wrong fs type", "incorrect mount option", "reason given by server", "access denied by server"):
		return DamagedVolume
	}
	return MountFails
}

func findPullObstacle(image, message string) Obstacle {
	failure := parsePullError(message, registryOf(image), nil)
	o := Obstacle{Kind: PullFails, Message: message, Image: image, Server: cmp.Or(failure.host, string(proxyRole))}
	switch {
	case diskError.MatchString(message):
		o.Kind = NodeFails
	case failure.symptom == notFound, text.ContainsAny(message, "manifest unknown", "no match for platform"):
		o.Kind = ImageNotFound
	case failure.symptom == loginDenied, text.ContainsAny(message, "pull access denied", "access to the resource is denied"):
		o.Kind = ImageDenied
	case failure.symptom >= failedCall:
		o.Kind = RegistryFails
	case failure.symptom >= unknownName:
		o.Kind = RegistryUnknown
	}
	return o
}
