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
	// withEtcdctl are the nodes on which a step has defined the function etcdctl.
	withEtcdctl []string
}

// typedCommand is a command that a step has for a node.
type typedCommand struct{ node, command string }

const askProvider = "No node with an agent runs this part. If a provider runs the control plane, open a support case."

// writeAll adds steps up to the first that cannot be done, because the next ones may depend on it.
func (w *writer) writeAll(steps []fault.Step) {
	for _, s := range steps {
		if !w.write(s) {
			return
		}
	}
}

// write adds a step, or two if its command differs between servers and workers, as the name of the service of k3s does.
// It returns false if the step cannot be done on its node.
func (w *writer) write(s fault.Step) bool {
	c := w.cause
	command, _ := resolve(s.Command, c.installationOf(&c.Node))
	if s.On != fault.FaultyNode || !strings.Contains(command.Line, "{service}") {
		return w.writeOne(s)
	}
	servers := slices.DeleteFunc(slices.Clone(c.Nodes), func(n Node) bool { return !n.Server })
	workers := slices.DeleteFunc(slices.Clone(c.Nodes), func(n Node) bool { return n.Server })
	if len(servers) == 0 || len(workers) == 0 {
		return w.writeOne(s)
	}
	onServers := w.writeOn(c.on(servers), s)
	return w.writeOn(c.on(workers), s) && onServers
}

// writeOn adds a step for a part of the cause.
func (w *writer) writeOn(part *Cause, s fault.Step) bool {
	whole := w.cause
	w.cause = part
	defer func() { w.cause = whole }()
	return w.writeOne(s)
}

func (w *writer) writeOne(s fault.Step) bool {
	s = w.cause.reachAllMembers(s)
	node := w.cause.nodeFor(s.On)
	installation := w.cause.installationOf(node)
	command, hasCommand := resolve(s.Command, installation)
	needsServer := s.On == fault.Server || command.program.IsControlPlane()
	if needsServer && w.cause.isHosted() {
		if step := (Step{Text: askProvider, Action: fault.Look}); !slices.Contains(w.steps, step) {
			w.steps = append(w.steps, step)
		}
		return false
	}
	if !hasCommand {
		return false
	}
	s.Does = s.Action()
	if !strings.HasSuffix(s.Text, ".") {
		s.Text += "."
	}
	if command.NeedsAPI {
		s.On = fault.Kubectl
	}
	if command.Pods == distro.EndByReboot {
		w.addReboot(node, s, command)
		return true
	}
	open := installation.Access.OpenToolbox
	if open.Line != "" && isOnNode(s.On) && installation.Access.NeedsToolbox(command.Line) {
		w.add(node, fault.Step{On: fault.Kubectl, Does: s.Does, Text: open.Note, Command: open.Line}, "")
	}
	s.Text = strings.TrimSpace(s.Text + " " + command.Remarks())
	s.Command = command.Line
	w.add(node, s, w.cause.orderOf(node, s.Does, command))
	return true
}

// addReboot adds the steps for one node, because only one may be drained at a time.
func (w *writer) addReboot(node *Node, s fault.Step, reboot resolved) {
	add := func(place fault.Place, sentence, command string) {
		w.add(node, fault.Step{On: place, Does: s.Does, Text: sentence, Command: command}, "")
	}
	showLog := node.Distro().Command(distro.ShowLog.Of(reboot.program)).Line
	if showLog == "" || w.hasTyped(node, showLog) {
		add(fault.OneFaultyNode, s.Text+" That needs a reboot here.", "")
	} else {
		add(fault.OneFaultyNode, s.Text+" That needs a reboot here, so read the log first.", showLog)
	}
	s.Does = fault.Restart
	add(fault.Kubectl, "Before the reboot, move the pods away. Skip this if no API server answers.",
		"kubectl drain {here} --ignore-daemonsets --delete-emptydir-data --timeout=5m")
	add(fault.OneFaultyNode, reboot.Remarks(), reboot.Line)
	last := "When the node is back, allow pods on it again."
	if len(w.cause.Nodes) > 1 {
		last += " Then continue with the next node."
	}
	add(fault.Kubectl, last, "kubectl uncordon {here}")
}

func (w *writer) hasTyped(node *Node, template string) bool {
	return slices.Contains(w.typed, typedCommand{node.Name, w.cause.fillCommand(template, node)})
}

// add fills in the values. It leaves out a command that an earlier step has: on k3s, for example, one restart both
// renews the certificates and loads them.
func (w *writer) add(node *Node, s fault.Step, order order) {
	if s.Command != "" && w.hasTyped(node, s.Command) {
		return
	}
	command := w.cause.fillCommand(s.Command, node)
	typed := typedCommand{node.Name, command}
	if usesEtcdctl(s.Command) && !w.hasEtcdctl(s.On, node) {
		function, mayBeMissing := w.cause.defineEtcdctl(node)
		command = function + command
		if mayBeMissing {
			s.Text += " Install etcdctl if it is missing."
		}
		w.withEtcdctl = append(w.withEtcdctl, node.Name)
	}
	usesRuntime := strings.Contains(command, "crictl ") || strings.HasPrefix(command, "ctr ")
	if setup := node.Distro().CrictlSetup; setup != "" && usesRuntime {
		command = w.cause.fillCommand(setup, node) + "; " + command
	}
	w.typed = append(w.typed, typed)
	sentence := w.cause.where(s.On, node, s.Command, order) + w.cause.fillText(s.Text, node)
	w.steps = append(w.steps, Step{Text: sentence, Command: command, Action: s.Does})
}

// hasEtcdctl reports whether an earlier step has defined the function etcdctl at a place.
func (w *writer) hasEtcdctl(place fault.Place, node *Node) bool {
	return place != fault.EachEtcdNode && slices.Contains(w.withEtcdctl, node.Name)
}
