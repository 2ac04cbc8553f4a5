package advice

import (
	"cmp"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// Remedy returns the first step for a problem without a known cause, and what to avoid, as one paragraph.
// Commands are between backquotes.
func Remedy(c *Cause, status health.Status) string {
	steps, avoid := For(c)
	if len(steps) == 0 {
		return ""
	}
	// A check that may not open the socket of the container runtime, for example, is no reason to restart that.
	_, hasOwnSteps := c.Fault.Forms[c.Form]
	if status == health.Unknown && !hasOwnSteps && c.Fault.Check != "" {
		return "The check cannot find out the state. Remove the obstacle that its message names. `grapevine check --explain " + c.Fault.Check + "` says what it measures."
	}
	return strings.TrimSpace(steps[0].sentence() + " " + avoid)
}

// Overview returns the first step for each of the faults of a check, and where to find the others.
func Overview(kinds []*fault.Kind) []string {
	var paragraphs []string
	for _, kind := range kinds {
		steps, avoid := For(Example(kind, ""))
		var sentences []string
		if kind.Title != "" {
			sentences = append(sentences, `For the problem "`+kind.Title+`":`)
		}
		if len(steps) > 0 {
			sentences = append(sentences, steps[0].sentence())
		}
		if avoid != "" {
			sentences = append(sentences, avoid)
		}
		sentences = append(sentences, "More: `grapevine runbook "+string(kind.Name)+"`.")
		paragraphs = append(paragraphs, strings.Join(sentences, " "))
	}
	return paragraphs
}

// Example returns a cause on a control plane node of kubeadm, with placeholders for all names.
func Example(kind *fault.Kind, form fault.Form) *Cause { return ExampleOn(distro.Kubeadm, kind, form) }

// ExampleOn does the same for any installation. Where a provider runs the control plane, the node is a worker.
func ExampleOn(d *distro.Distro, kind *fault.Kind, form fault.Form) *Cause {
	installation := distro.Installation{Installer: d.Name, Server: !d.MayBeHosted, Pod: d.Access.HasOnlyPods(), Etcdctl: d.Etcdctl}
	node := Node{Name: "NODE", Installation: installation}
	situations := []fault.Situation{fault.UnknownLeader}
	if kind.Name == fault.LostQuorum {
		situations = append(situations, fault.NoQuorum)
	}
	return &Cause{Fault: kind, Form: form, Subject: cmp.Or(kind.Placeholder, "SUBJECT"), Node: node, Situations: situations}
}

func (s Step) sentence() string {
	if s.Command == "" {
		return s.Text
	}
	return s.Text + " Type `" + s.Command + "`."
}
