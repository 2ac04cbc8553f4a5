package advice

import (
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

// followEvidence adds the steps for a cause. Step 1 is the first of these that the cause has: the exact repair, the
// undoing of a change, the fix of an error, the first step of the fault.
func (w *writer) followEvidence() {
	c := w.cause
	own := c.templates()
	changes := c.undoable()
	switch {
	case c.keepsFirstStep(changes):
		w.writeAll(own)
	case len(changes) > 0:
		w.writeUndo(changes)
		w.writeAll(w.afterUndo(own))
		w.writeLogs(c.readerOf(changes[0].Key))
	case len(c.Errors) > 0 && !beginsWithFix(own):
		w.writeFix(own)
		w.writeAll(own)
	default:
		w.writeAll(own)
	}
	if len(c.Errors) > 0 {
		w.writeLogs("")
	}
}

// keepsFirstStep reports whether no evidence comes before the first step of the fault. A component that shuts down after
// an edit of its manifest is only restarting, for example, but one whose manifest was removed does not come back.
func (c *Cause) keepsFirstStep(changes []Change) bool {
	declared := c.Fault.InForm(c.form()).Steps
	if len(declared) == 0 {
		return false
	}
	hasRemoval := slices.ContainsFunc(changes, func(ch Change) bool { return ch.What == change.Removed })
	endsByItself := declared[0].Action() == fault.Wait && !hasRemoval
	return declared[0].IsExact || endsByItself
}

// beginsWithFix reports whether the first step already says how to fix what the error names.
func beginsWithFix(steps []fault.Step) bool { return len(steps) > 0 && steps[0].Action() == fault.Fix }

// writeFix adds the fix of the errors. It names no node for a pod, whose settings are in the API.
func (w *writer) writeFix(own []fault.Step) {
	c := w.cause
	step := fault.Step{On: fault.FaultyNode, Text: "Fix the error above"}
	if len(c.Errors) > 1 {
		step.Text = "Fix the errors above"
	}
	isOfProgram := slices.ContainsFunc(c.Fault.LogsFor(c.Form), func(log fault.Log) bool { return log.Program != "" })
	beginsInAPI := len(own) > 0 && own[0].On == fault.Kubectl && !isOfProgram
	isOfDaemonSet := c.Fault.Name == fault.Service && c.Node.Distro().Command(distro.Restart.Of(distro.KubeProxy)).NeedsAPI
	if beginsInAPI || isOfDaemonSet {
		step.On = fault.Anywhere
	}
	var nodes []Node
	for _, e := range c.Errors {
		nodes = append(nodes, e.Nodes...)
	}
	w.writeOn(c.on(nodes), step)
}

// afterUndo returns the first step of the fault if it is still of use: a start or restart, or the next thing to try for a
// fault without a log. The other steps search for a reason, which is known.
func (w *writer) afterUndo(own []fault.Step) []fault.Step {
	hasCommand := slices.ContainsFunc(w.steps, func(s Step) bool { return s.Command != "" })
	if hasCommand || len(own) == 0 {
		return nil
	}
	first := own[0]
	if !first.Action().Starts() && len(w.cause.Fault.LogsFor(w.cause.Form)) > 0 {
		return nil
	}
	first.Text = ifItLasts(first.Text)
	return []fault.Step{first}
}

func ifItLasts(sentence string) string {
	return "If the problem lasts, " + strings.ToLower(sentence[:1]) + sentence[1:]
}

// writeLogs adds the commands that read the logs of the fault, unless a step has them. The line that the agent has
// chosen may be the wrong one. restarted is a program whose log matters, too; it may be empty.
func (w *writer) writeLogs(restarted distro.Program) {
	c := w.cause
	logs := append(c.Fault.LogsFor(c.Form), fault.Log{Program: restarted})
	for _, log := range c.Fault.BlamedLogs {
		if log.Program != "" {
			logs = append(logs, log)
		}
	}
	for _, log := range logs {
		if step, isKnown := c.readLog(&log); isKnown {
			step.Text = ifItLasts(step.Text)
			w.write(step)
		}
	}
}

func (c *Cause) readLog(log *fault.Log) (step fault.Step, isKnown bool) {
	switch {
	case log.Program != "":
		step = fault.Step{On: fault.FaultyNode, Text: "Read the log of " + c.ownerOfLog(log.Program), Command: "{" + string(distro.ShowLog.Of(log.Program)) + "}"}
		if log.Program.IsControlPlane() && log.Program != distro.Etcd {
			step.On = fault.Server
		}
	case log.Unit != "":
		step = fault.Step{On: fault.FaultyNode, Text: "Read the log of " + log.Unit, Command: "journalctl --no-pager -u " + log.Unit + " -n 30"}
	case log.SubjectPod && c.Form == fault.Crashes:
		step = fault.Step{On: fault.Kubectl, Text: "Read the log of the pod's last run", Command: "kubectl -n {namespace} logs {name} --previous --tail=50"}
	case log.SubjectPod:
		step = fault.Step{On: fault.Kubectl, Text: "Read the log of the pod", Command: "kubectl -n {namespace} logs {name} --tail=50"}
	case log.PodsOf == fault.DNS:
		step = fault.Step{On: fault.Kubectl, Text: "Read the logs of the DNS pods", Command: addon.ShowDNSLogs}
	case log.PodsOf != "" && c.knowsNetworkPod():
		step = fault.Step{On: fault.Kubectl, Text: "Read the log of the CNI plugin's pod on {node}", Command: "kubectl -n NAMESPACE logs POD --all-containers --tail=50"}
	case log.PodsOf != "" && len(c.Errors) > 0: // otherwise the plugin may have no pod
		step = fault.Step{On: fault.Kubectl, Text: "Find the CNI plugin's pod on {node}, and read its log", Command: "kubectl -n ITS_NAMESPACE logs ITS_NAME --all-containers --tail=50"}
	}
	return step, step.Text != ""
}

// knowsNetworkPod reports whether the blanks name the pod of the CNI plugin on c.Node.
func (c *Cause) knowsNetworkPod() bool { return c.Names[fault.PodBlank] != "" && !c.IsFromAfar }

// followService replaces steps that begin with a start or restart if systemd knows the state of the service. Only one that
// was stopped is simply started.
func (c *Cause) followService(steps []fault.Step) []fault.Step {
	name, state := c.Names.Service()
	if state == "" || len(steps) == 0 {
		return steps
	}
	restart := steps[0]
	if !restart.Action().Starts() {
		return steps
	}
	service := string(fault.ServiceBlank)
	if name == c.Node.Distro().Role.Service {
		service = "{service}" // it may have another name on the other nodes
	}
	log := fault.Step{On: restart.On, Text: "If " + service + " stops again, read its log", Command: "journalctl --no-pager -u " + service + " -n 50"}
	switch {
	case state == fault.ServiceStopped:
		restart.Text = "Start " + service
	case len(c.Errors) > 0:
		restart.Text = "Restart " + service
		restart.Does = fault.Restart
		log.Text = ifItLasts("Read the log of " + service)
	default:
		log.Text = "Read why " + service + " " + state.Text()
		restart.Text = "Fix what the log names, and restart " + service
		restart.Does = fault.Fix
		return []fault.Step{log, restart}
	}
	return []fault.Step{restart, log}
}

// nodesBlank lists the nodes of a step in its text.
const nodesBlank fault.Blank = "NODES"

func listNodes(nodes []Node) string {
	names := make([]string, len(nodes))
	for i := range nodes {
		names[i] = nodes[i].Name
	}
	return text.List(names, 3)
}

// on returns the cause as it is on some nodes.
func (c *Cause) on(nodes []Node) *Cause {
	about := *c
	if len(nodes) == 0 {
		return &about
	}
	about.Nodes = slices.Clone(nodes)
	slices.SortFunc(about.Nodes, func(a, b Node) int { return strings.Compare(a.Name, b.Name) })
	about.Nodes = slices.Compact(about.Nodes)
	if !slices.Contains(about.Nodes, c.Node) {
		about.Node = about.Nodes[0]
		about.IsFromAfar = true
	}
	return &about
}
