package diagnosis

import (
	"cmp"
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// isHarmless rejects what only announces harm, such as a certificate that expires tomorrow.
func isHarmless(_ *clusterState, l link) bool { return l.suspect.harmless }

// isOnlyAway rejects a node that has announced its absence as the cause of a check without a result. Otherwise each reboot
// would be an incident.
func isOnlyAway(_ *clusterState, l link) bool {
	return l.suspect.nodeAway && l.effect.Status == health.Unknown
}

// isSameFault rejects a second report of the same kind: one slow disk does not explain another. But a service follows
// from one of its servers, and a pod from another one that breaks what it needs.
func isSameFault(_ *clusterState, l link) bool {
	effect := l.effect
	suspect := l.suspect
	isServerOfService := effect.standsForOthers && !suspect.standsForOthers
	switch {
	case suspect.fault.Name != effect.fault.Name:
		return false
	case effect.Form.IsObstacle():
		return true // a firewall rule does not follow from a server that does not answer
	case effect.Status == health.Unknown, isServerOfService:
		return false
	case l.via.role.kind != breaksFault:
		return true
	case effect.fault.Each:
		return effect.id == suspect.id
	}
	return effect.Form == suspect.Form // a network that leads to another node explains one that is cut off
}

// isOnlyAgent rejects a missing agent as the cause of anything but the probes that it does not answer. etcd does not
// need the agent of its node.
func isOnlyAgent(_ *clusterState, l link) bool {
	isProbe := slices.Contains(l.effect.accused, l.suspect.Node) && len(l.via.path) == 1
	return l.suspect.fault.Name == fault.Agent && l.effect.Status != health.Unknown && !isProbe
}

// isRuledOut rejects what the check has seen to work. If a node answers over the host network, that does not explain
// the loss of packets to its pods. And a network that loses packets does not explain a refused connection.
func isRuledOut(_ *clusterState, l link) bool {
	onlyLosesPackets := l.suspect.fault.LosesPackets && l.via.role.kind != breaksFault
	if onlyLosesPackets && l.effect.rulesOutLoss() {
		return true
	}
	return haveCommon(l.effect.RulesOut, l.via.path)
}

// breaksSomethingElse rejects a suspect whose check says what it breaks, if the effect uses none of that. Connections that
// fail now and then break DNS, and not the pod network.
func breaksSomethingElse(_ *clusterState, l link) bool {
	path := l.via.path
	isIndirect := l.via.role.kind == isFault && len(path) > 1
	return isIndirect && len(l.suspect.Breaks) > 0 && !haveCommon(l.suspect.Breaks, path[:len(path)-1])
}

func haveCommon[T comparable](a, b []T) bool {
	return slices.ContainsFunc(a, func(name T) bool { return slices.Contains(b, name) })
}

// beganLater rejects a suspect that began after the effect. A pod also has to be older than the first sign of that fault
// on the node: if kube-proxy has hung for an hour, a pod that crashes now does not explain the Services there.
func beganLater(c *clusterState, l link) bool {
	isWeak := l.isMilder() && !l.isItsPod()
	if l.suspect.isTooLateFor(l.effect, l.via.guess || isWeak) {
		return true
	}
	if l.suspect.fault.whole == "" {
		return false
	}
	return slices.ContainsFunc(c.suspectsOn(l.effect.site, role{fault: l.effect.fault.Name}), func(sign *problem) bool {
		return sign.id == l.effect.id && sign.Status == l.effect.Status && l.suspect.beganClearlyAfter(sign)
	})
}

// isTooOld rejects what had been the same for half a day when the effect began, such as a link that always damages a few
// packets. A guess gets ten minutes: a certificate that expired an hour earlier is not the news. A resource that is used
// up can break something at any time.
func isTooOld(_ *clusterState, l link) bool {
	age := permanentAfter
	if l.via.guess {
		age = lately
	}
	return !l.suspect.Exhausted && l.suspect.isUnchangedSince(l.effect.began.Add(-age))
}

// isTooMild rejects a warning as the cause of a critical problem that is not known to depend on it. It counts after all if
// the node has died or stalled since, or if many nodes have it: a dead name server explains a pod that cannot pull its image.
func isTooMild(c *clusterState, l link) bool {
	switch {
	case !l.isMilder():
		return false
	case !l.warnings || l.suspect.fault.Slows:
		return true
	case !l.via.guess:
		return c.isTooFar(l)
	}
	hasDied := !l.effect.reported
	isRecent := l.effect.Start().Sub(l.suspect.harmSince) < lately
	hasStalled := l.effect.Form == fault.Hangs && l.suspect.fault.Stalls && isRecent
	isEverywhere := c.isWidespread(l.suspect.fault.Name) && len(c.sites[l.suspect.fault.Name]) == severalNodes
	mayNeedAnything := l.effect.fault.Level == fault.Top || l.effect.fault.whole != "" // as a pod or a custom check
	isWider := isEverywhere && mayNeedAnything && l.suspect.site == l.effect.site
	return !hasDied && !hasStalled && !isWider
}

// isTooFar reports whether a warning would have to act through two or more things that work. A link with errors does not
// explain a Service while the host network and the pod network carry all packets. Probes do not notice a full table,
// and a warning on several nodes is no coincidence.
func (c *clusterState) isTooFar(l link) bool {
	isOnFewNodes := len(c.sites[l.suspect.fault.Name]) < severalNodes
	return l.skipped() > 1 && l.suspect.reported && isOnFewNodes && !l.suspect.Exhausted
}

// hasOwnReason rejects warnings and guesses for a finding that says why it fails. A database that has used its quota does
// not follow from a network port that flaps. But the errors of a network plugin follow from its pod, even if that is a warning.
func hasOwnReason(c *clusterState, l link) bool {
	if l.effect.namesReason() {
		isMild := l.suspect.Status != health.Critical && !l.isItsPod()
		return l.via.guess || isMild
	}
	// So does a finding that blames a disk or a certificate, as far as the network is concerned.
	blamed := c.engine.faults[l.effect.statedBlame().Fault]
	blamesGround := blamed != nil && blamed.Level == fault.Ground
	return blamesGround && l.suspect.Status != health.Critical && slices.Contains(l.via.path, fault.HostNetwork)
}

// isReversed rejects a suspect that follows from the effect: it blames the effect, is a lesser part of the same program, or
// needs what the effect breaks. The pod of kube-proxy does not crash because Services fail.
func isReversed(c *clusterState, l link) bool {
	effect := l.effect
	suspect := l.suspect
	if suspect.blames(effect) || findMainPart(c, suspect) == effect {
		return true
	}
	if effect.namesReason() && slices.Contains(effect.Breaks, suspect.fault.Name) {
		return true // a Node is not deleted because of the pod network that its deletion breaks
	}
	broken := effect.fault.whole
	if broken == "" {
		return false
	}
	needs := cmp.Or(c.engine.faults[suspect.fault.whole], suspect.fault)
	isUsed, _ := needs.uses(broken)
	needsEffect := isUsed || suspect.fault.Name == broken
	return needsEffect && !effect.beganClearlyAfter(suspect)
}
