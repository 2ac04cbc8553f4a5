package advice

import (
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// writer turns the steps of a fault into those for a cause.
type writer struct {
	cause *Cause
	steps []Step
	typed []typedCommand
	// nodesNamed is set when a step has said how to treat several nodes.
	nodesNamed bool
}

// typedCommand is a template that a step has for a node.
type typedCommand struct{ node, template string }

const askProvider = "No node with an agent runs this part. If a provider runs the control plane, open a support case."

// write adds a step. It returns false if the step cannot be done on its node.
func (w *writer) write(s fault.Step) bool {
	s = w.cause.reachAllMembers(s)
	node := w.cause.nodeFor(s.On)
	installation := w.cause.installationOf(node)
	command, hasCommand := resolve(s.Command, installation)
	needsServer := s.On == fault.Server || command.program.IsControlPlane()
	if needsServer && w.cause.isHosted() {
		w.steps = append(w.steps, Step{Text: askProvider})
		return false
	}
	if !hasCommand {
		return false
	}
	defer func(first int) {
		for i := first; i < len(w.steps); i++ {
			w.steps[i].Action = s.Action()
		}
	}(len(w.steps))
	sentence := s.Text
	if !strings.HasSuffix(sentence, ".") && !strings.HasSuffix(sentence, "?") {
		sentence += "."
	}
	if command.NeedsAPI {
		s.On = fault.Kubectl
	}
	if command.Pods == distro.EndByReboot {
		w.addReboot(node, sentence, command)
		return true
	}
	open := installation.Access.OpenToolbox
	if open.Line != "" && isOnNode(s.On) && installation.Access.NeedsToolbox(command.Line) {
		w.add(fault.Kubectl, node, open.Note, open.Line)
	}
	w.add(s.On, node, strings.TrimSpace(sentence+" "+command.Remarks()), command.Line)
	return true
}

// addReboot adds the steps for one node, because only one may be drained at a time.
func (w *writer) addReboot(node *Node, sentence string, reboot resolved) {
	showLog := node.Distro().Command(distro.ShowLog.Of(reboot.program)).Line
	if showLog == "" || w.hasTyped(node, showLog) {
		w.add(fault.OneFaultyNode, node, sentence+" That needs a reboot here.", "")
	} else {
		w.add(fault.OneFaultyNode, node, sentence+" That needs a reboot here, so read the log first.", showLog)
	}
	w.add(fault.Kubectl, node, "Before the reboot, move the pods away. Skip this if no API server answers.",
		"kubectl drain {here} --ignore-daemonsets --delete-emptydir-data --timeout=5m")
	w.add(fault.OneFaultyNode, node, reboot.Remarks(), reboot.Line)
	last := "When the node is back, allow pods on it again."
	if len(w.cause.Nodes) > 1 {
		last += " Then continue with the next node."
	}
	w.add(fault.Kubectl, node, last, "kubectl uncordon {here}")
}

func (w *writer) hasTyped(node *Node, template string) bool {
	return slices.Contains(w.typed, typedCommand{node.Name, template})
}

// add fills in the values. It leaves out a command that an earlier step has: on k3s, for example, one restart both
// renews the certificates and loads them.
func (w *writer) add(place fault.Place, node *Node, sentence, template string) {
	if template != "" && w.hasTyped(node, template) {
		return
	}
	command := w.cause.fillCommand(template, node)
	if usesEtcdctl(template) && !w.hasEtcdctl(place, node) {
		function, mayBeMissing := w.cause.defineEtcdctl(node)
		command = function + command
		if mayBeMissing {
			sentence += " Install etcdctl if it is missing."
		}
	}
	usesRuntime := strings.Contains(command, "crictl ") || strings.HasPrefix(command, "ctr ")
	if setup := node.Distro().CrictlSetup; setup != "" && usesRuntime {
		command = w.cause.fillCommand(setup, node) + "; " + command
	}
	w.typed = append(w.typed, typedCommand{node.Name, template})
	w.steps = append(w.steps, Step{Text: w.where(place, node, template) + w.cause.fillText(sentence, node), Command: command})
}

// hasEtcdctl reports whether an earlier step has defined the function etcdctl at a place.
func (w *writer) hasEtcdctl(place fault.Place, node *Node) bool {
	definesIt := func(t typedCommand) bool { return t.node == node.Name && usesEtcdctl(t.template) }
	return place != fault.EachEtcdNode && slices.ContainsFunc(w.typed, definesIt)
}
