package podstart

import (
	"cmp"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// longestPull is longer than any image should take.
const longestPull = 30 * time.Minute

// judgeSandboxes reports pods that get no sandbox for a reason other than their own volumes. It uses the best
// evidence that there is: an event, the reserved addresses, the runtime's list of sandboxes, or only the time.
func (t *Tracker) judgeSandboxes(now time.Time, node *check.Subject, pods group, runtime runtimeState) {
	unexplained := pods.unexplained()
	pods = pods.filter(func(p *waitingPod) bool {
		// Until it is asked about, a pod that has not got as far as the runtime is like the other replicas.
		speaksForItself := p.reachedRuntime || p.isExplained() || slices.Contains(unexplained, p)
		return speaksForItself && p.lacksSandbox(runtime)
	})
	pods = pods.withoutOwnFaults()
	if len(pods) == 0 {
		return
	}
	if explained := pods.filter(func(p *waitingPod) bool { return p.event.message != "" }); len(explained) > 0 {
		reportEvent(node, explained[0].event, pods)
		return
	}
	needsAddress := slices.ContainsFunc(pods, func(p *waitingPod) bool { return !p.Spec.HostNetwork })
	if full := t.describeFullRange(); full != "" && needsAddress {
		reportSandbox(node, fault.NoPodAddresses, full, pods).RulesOut(fault.APIServer)
		return
	}
	hasAskedRuntime := slices.ContainsFunc(pods, func(p *waitingPod) bool { return p.reachedRuntime })
	// Pods that wait for their tokens may share a service account that was deleted. Their events would say so.
	mayShareMistake := pods.count(namespaceOf) == 1 && len(pods.filter((*waitingPod).isExplained)) < 2
	switch {
	case !hasAskedRuntime && len(pods) == 1:
	case !hasAskedRuntime && mayShareMistake && runtime.err == nil:
		node.Unknown("wait for an unknown reason: %s (%v)", noEvidence, pods)
	case runtime.err == nil:
		reportSandbox(node, fault.NoSandbox, "the kubelet, the container runtime or the network plugin does not set it up", pods)
	case len(pods) > 1 && now.Sub(pods[len(pods)-1].since) > longestPull:
		pods.attribute(fault.PodStart)
		node.Warning("do not start: no container was created in more than %s (%v)", text.Duration(longestPull), pods).Is(fault.NoSandbox)
	default:
		node.Unknown("wait for a sandbox or an image: %s (%v)", Quote(runtime.err.Error()), pods).Blames(fault.CRI, t.Node)
	}
}

func (p *waitingPod) lacksSandbox(runtime runtimeState) bool {
	switch p.event.reason {
	case pulling:
		return false
	case sandboxFailed:
		// A node without spare addresses still starts a pod whenever another one has ended.
		return !runtime.hasOvertaken(p) || noAddressError.MatchString(p.event.message)
	case networkNotReady, cgroupFailed:
		return !runtime.hasOvertaken(p)
	case mountFailed:
		// The token of a deleted service account cannot be mounted either.
		if noServiceAccountError.MatchString(p.event.message) {
			return false
		}
		if tokenVolumeError.MatchString(p.event.message) {
			return !runtime.hasOvertaken(p)
		}
		// Other volumes may be written wrongly in the pod.
		if !diskError.MatchString(p.event.message) {
			return false
		}
	}
	return p.mayWaitForNode() && !runtime.hasOvertaken(p)
}

// withoutOwnFaults leaves out the pods that may be the reason themselves, unless similar pods of another namespace fail, too.
func (g group) withoutOwnFaults() group {
	alike := map[peculiarity]group{}
	for _, p := range g {
		kind := p.peculiarity()
		alike[kind] = append(alike[kind], p)
	}
	return g.filter(func(p *waitingPod) bool {
		kind := p.peculiarity()
		return kind == ordinary || alike[kind].count(namespaceOf) > 1
	})
}

func (p *waitingPod) peculiarity() peculiarity {
	switch {
	case ownVolumeError.MatchString(p.event.message):
		return lacksCertificate
	case podSettingError.MatchString(p.event.message):
		return ownLimits
	}
	return peculiarityOf(p.Pod)
}

func reportEvent(node *check.Subject, e event, pods group) {
	form := fault.NoSandbox
	switch {
	case e.reason == mountFailed: // the controller manager provides the CA certificate that is mounted with each token
		finding := reportSandbox(node, fault.PodsUnprepared, e.message, pods)
		if ownVolumeError.MatchString(e.message) {
			finding.Suspects(fault.ControllerManager)
		}
		return
	case e.reason == cgroupFailed:
		form = fault.PodsUnprepared
	case noAddressError.MatchString(e.message):
		form = fault.NoPodAddresses
	case networkError.MatchString(e.message) && pluginStateError.MatchString(e.message):
		form = fault.NoPluginState
	case e.reason == networkNotReady, networkError.MatchString(e.message):
		form = fault.NoPodNetwork
	}
	finding := reportSandbox(node, form, e.message, pods)
	switch {
	case diskError.MatchString(e.message):
		finding.Blames(fault.FullDisk, pods[0].Spec.NodeName)
	case connectionError.MatchString(e.message): // many network plugins call the API server by its Service
		finding.Suspects(fault.Service, pods[0].Spec.NodeName)
	default:
		finding.RulesOut(fault.APIServer)
	}
}

var sandboxSummaries = map[fault.Form]string{
	fault.PodsUnprepared: "cannot be set up by the kubelet",
	fault.NoPodNetwork:   "get no network",
	fault.NoPluginState:  "get no network",
	fault.NoPodAddresses: "get no network address",
}

func reportSandbox(node *check.Subject, form fault.Form, reason string, pods group) *check.Finding {
	pods.attribute(fault.PodStart)
	finding := node.Critical("%s: %s (%v)", cmp.Or(sandboxSummaries[form], "get no sandbox"), Quote(reason), pods).Is(form)
	if slices.ContainsFunc(pods, (*waitingPod).isOfDNS) {
		finding.Breaks(fault.Smoke, fault.DNS)
	}
	return finding
}

func (p *waitingPod) isOfDNS() bool {
	return fault.BrokenBy(addon.OfPod(addon.Pod{Name: p.Name, Node: p.Spec.NodeName})) == fault.DNS
}
