package kubernetes

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

const (
	storageReady             = corev1.NodeConditionType(fault.StorageReady)
	networkingReady          = corev1.NodeConditionType(fault.NetworkingReady)
	kernelReady              = corev1.NodeConditionType(fault.KernelReady)
	containerRuntimeReady    = corev1.NodeConditionType(fault.ContainerRuntimeReady)
	acceleratedHardwareReady = corev1.NodeConditionType(fault.AcceleratedHardwareReady)
)

// conditionTypes are in the order in which kubectl describe shows them.
var conditionTypes = []corev1.NodeConditionType{
	storageReady, networkingReady, kernelReady, containerRuntimeReady, acceleratedHardwareReady,
}

// faults say which conditions they make False.
var faults = collectors.Faults()

// conditionOf returns the condition that a problem makes False; empty if there is none.
func conditionOf(g *diagnosis.Group, severity health.Status) corev1.NodeConditionType {
	i := slices.IndexFunc(faults, func(kind *fault.Kind) bool { return kind.Name == g.Fault() })
	if i < 0 || faults[i].InForm(g.Form()).Remote {
		return ""
	}
	for _, rule := range faults[i].Conditions {
		least := health.Critical
		if rule.OnWarning {
			least = health.Warning
		}
		hasForm := rule.Form == "" || rule.Form == g.Form()
		if hasForm && strings.HasPrefix(g.Subject, rule.SubjectPrefix) && !least.WorseThan(severity) {
			return corev1.NodeConditionType(rule.Condition)
		}
	}
	return ""
}

// verdict is what the diagnosis says about one condition of a node.
type verdict struct {
	status  corev1.ConditionStatus // withheld: the condition is left out
	reason  string
	message string
}

const withheld corev1.ConditionStatus = ""

// verdicts has no entry for a condition that is True.
type verdicts map[corev1.NodeConditionType]verdict

// nothingToSay leaves out all conditions.
var nothingToSay = verdicts{storageReady: {}, networkingReady: {}, kernelReady: {}, containerRuntimeReady: {}, acceleratedHardwareReady: {}}

// judge returns the verdicts about the node that has answered. False are the conditions for which a root cause lies
// on it, and Unknown those for which its checks cannot run.
func judge(s *diagnosis.Status) verdicts {
	found := verdicts{}
	for _, condition := range conditionTypes {
		if !isChecked(condition, s.Off) {
			found[condition] = verdict{status: withheld}
		}
	}
	found.add(s, findUnclear(s), corev1.ConditionUnknown)
	found.add(s, findFaulty(s), corev1.ConditionFalse)
	return found
}

// isChecked reports whether one of the checks runs that may find something.
func isChecked(condition corev1.NodeConditionType, off []string) bool {
	setsIt := func(rule fault.ConditionRule) bool { return rule.Condition == fault.Condition(condition) }
	return slices.ContainsFunc(faults, func(kind *fault.Kind) bool {
		return slices.ContainsFunc(kind.Conditions, setsIt) && !slices.Contains(off, kind.Check)
	})
}

// findings are the nodes on which something is wrong, and what it is.
type findings map[string]map[corev1.NodeConditionType]*diagnosis.Group

// add keeps the first group for each condition that is not silenced: the diagnosis has what is most important first.
func (f findings) add(nodes []string, condition corev1.NodeConditionType, g *diagnosis.Group) {
	for _, node := range nodes {
		if f[node] == nil {
			f[node] = map[corev1.NodeConditionType]*diagnosis.Group{}
		}
		if first := f[node][condition]; first == nil || first.IsSilencedOn(node) {
			f[node][condition] = g
		}
	}
}

// findFaulty finds the nodes on which root causes lie.
func findFaulty(s *diagnosis.Status) findings {
	found := findings{}
	for i := range s.Causes {
		c := &s.Causes[i]
		if condition := conditionOf(&c.Group, c.Severity); condition != "" {
			found.add(c.GuiltyNodes(), condition, &c.Group)
		}
	}
	return found
}

// findUnclear finds the nodes on which checks cannot run, unless that follows from something else.
func findUnclear(s *diagnosis.Status) findings {
	found := findings{}
	for i := range s.Unexplained {
		g := &s.Unexplained[i]
		condition := conditionOf(g, health.Critical)
		if g.Status == health.Unknown && g.Followed == "" && condition != "" {
			found.add(g.Nodes, condition, g)
		}
	}
	return found
}

// add adds what was found on the answering node, unless that could harm the cluster. What is silenced is left out,
// because True would be wrong.
func (v verdicts) add(s *diagnosis.Status, found findings, status corev1.ConditionStatus) {
	if !mayReport(s, found) {
		status = withheld
	}
	for condition, g := range found[s.Node] {
		v[condition] = verdict{status: status, reason: camelCase(g.Fault()), message: describe(g, s.Node)}
		if g.IsSilencedOn(s.Node) {
			v[condition] = verdict{status: withheld}
		}
	}
}

// maxText is how long the description of a problem may be.
const maxText = 300

// describe says what is wrong on a node, since when, and where it is written what to do.
func describe(g *diagnosis.Group, node string) string {
	problem := g.Text
	log := g.Log
	for p := range g.Findings() {
		if p.Node == node && p.Status == g.Status {
			problem = p.Reason
			log = p.LastError()
			break
		}
	}
	description := fmt.Sprintf("%s, since %s.", text.Clip(problem, maxText), text.Time(g.Since))
	lines := (&diagnosis.Group{Log: log, Hints: g.Hints}).Evidence()
	for _, e := range slices.CompactFunc(lines, func(a, b diagnosis.Evidence) bool { return a.Label == b.Label }) {
		e.Text = text.Clip(e.Text, maxText)
		description += " " + e.String() + "."
	}
	if g.Runbook != "" {
		description += " What to do: grapevine runbook " + g.Runbook
	}
	return description
}

// camelCase returns the name of a fault as Kubernetes writes reasons: EtcdDisk for etcd-disk.
func camelCase(name fault.Name) string {
	var b strings.Builder
	for word := range strings.SplitSeq(string(name), "-") {
		for i, letter := range word {
			if i == 0 {
				letter = unicode.ToUpper(letter)
			}
			b.WriteRune(letter)
		}
	}
	return b.String()
}
