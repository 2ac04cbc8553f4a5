package fault

import (
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/distro"
)

// The forms that the control plane, the kubelet and the container runtime share. A component that is only slow has none.
const (
	NotRunning    Form = "not-running"    // connections are refused
	ShutsDown     Form = "shuts-down"     // it finishes the requests that it has
	Hangs         Form = "hangs"          // it accepts connections, and does not answer
	FailsChecks   Form = "fails-checks"   // it answers that it is not healthy
	ReturnsErrors Form = "returns-errors" // it answers with an error
	Untrusted     Form = "untrusted"      // its certificate is not valid
	NotUpdated    Form = "not-updated"    // an object waits for it, which may be a problem of that object
)

// IsUnanswered reports whether a server gives no answer at all.
func (f Form) IsUnanswered() bool { return f == NotRunning || f == Hangs }

// IsStopped reports whether a program has exited, which a check sees at once.
func (f Form) IsStopped() bool { return f == NotRunning || f == Crashes }

// RulesOutLoss reports whether lost packets cannot lead to it: an answer has arrived, or a file of the node is wrong.
func (f Form) RulesOutLoss() bool {
	return slices.Contains([]Form{NotRunning, Untrusted, NoPlugin, InvalidFile, Loop}, f)
}

// MayBeStarved reports whether the lack of a resource can lead to it: the program is slow, or hangs.
func (f Form) MayBeStarved() bool { return f == "" || f == Hangs }

// lookBeforeRestart returns the steps for a program that is slow. A restart adds load, and rarely makes it fast.
func lookBeforeRestart(name, showLog, restart string) []Step {
	return []Step{
		{On: FaultyNode, Text: "See whether the node is short of CPU or memory, or waits for a disk", Command: "{load}"},
		{On: FaultyNode, Text: "See what " + name + " logs", Command: showLog},
		{On: FaultyNode, Does: Restart, Text: "Only if you find no reason and the problem lasts, restart " + name, Command: restart},
	}
}

// withServiceForms adds the forms that the kubelet and the container runtimes share.
func withServiceForms(name, showLog, restart string, forms map[Form]Variant) map[Form]Variant {
	fixError := Variant{Steps: []Step{
		{On: FaultyNode, Text: "Read why " + name + " answers with an error", Command: showLog},
		{On: FaultyNode, Does: Fix, Text: "Fix what the log names, and restart " + name, Command: restart},
	}}
	forms[FailsChecks] = fixError
	forms[ReturnsErrors] = fixError
	forms[NotRunning] = Variant{Steps: []Step{
		{On: FaultyNode, Does: Start, Text: "Start " + name, Command: restart},
		{On: FaultyNode, Text: "If " + name + " stops again, read its log", Command: showLog},
	}}
	forms[Hangs] = Variant{Steps: []Step{
		{On: FaultyNode, Does: Restart, Text: "Restart " + name, Command: restart},
		{On: FaultyNode, Text: "If " + name + " hangs again, read its log", Command: showLog},
	}}
	return forms
}

// withRuntimeForms adds the forms that the container runtimes share.
func withRuntimeForms(name, showLog, restart string, forms map[Form]Variant) map[Form]Variant {
	forms[NoContainers] = Variant{Steps: []Step{
		{On: FaultyNode, Text: "Fix the error above, with which " + name + " fails to run a container"},
		{On: FaultyNode, Text: "If the error does not say enough, read the log of " + name, Command: showLog},
	}}
	forms[NoSpace] = Variant{Steps: []Step{
		{On: FaultyNode, Text: "See which file system has no space or no inodes left", Command: "df -hl; df -il"},
		{Text: "Free space on that file system, or enlarge it. If none is full, raise fs.inotify.max_user_watches, or the limit that the error names"},
	}}
	return withServiceForms(name, showLog, restart, forms)
}

// WrongServer is a component that cannot connect to the server in its kubeconfig, while the kubelet reaches one.
const WrongServer Form = "wrong-server"

// componentLogs returns the logs of the scheduler or the controller manager.
func componentLogs(program distro.Program) []Log {
	return []Log{{Program: program, Forms: []Form{WrongServer}, Topics: []string{"dial tcp"}}, {Program: program}}
}

// componentForms returns the forms of the scheduler or the controller manager.
func componentForms(name string) map[Form]Variant {
	return map[Form]Variant{
		NotRunning:  {Steps: startComponent(name)},
		Hangs:       {Steps: restartComponent(name)},
		WrongServer: {Steps: correctServer(name)},
		ShutsDown:   {Steps: awaitComponent(name)},
		NotUpdated:  {Steps: findRefusedUpdate(name)},
	}
}

// inspectComponent returns the steps for a component that runs, or of which that is not known.
func inspectComponent(name string) []Step {
	return []Step{
		{On: Server, Text: "Read the log of " + name, Command: "{log " + name + "}"},
		{On: Server, Does: Fix, Text: "Fix what the log names, and restart " + name, Command: "{restart " + name + "}"},
	}
}

// renewUntrusted has the steps for a server whose certificate the agent rejects.
var renewUntrusted = Variant{Steps: []Step{
	{On: FaultyNode, Text: "See which certificates are not valid", Command: "grapevine check certificates", Unless: AgentInPod},
	{Text: "Renew the certificate of the server if it has expired: see grapevine runbook certificates. Otherwise correct the CA, the name or the clock that the error names"},
}}

func correctServer(name string) []Step {
	return []Step{
		{On: Server, Text: "Correct the server in the kubeconfig of " + name + ", or start the API server at that address"},
		{On: Server, Text: "Restart " + name, Command: "{restart " + name + "}"},
	}
}

// startComponent begins with the start, because until then the kubelet may wait, and there is no new log.
func startComponent(name string) []Step {
	return []Step{
		{On: Server, Text: "Start " + name, Command: "{start " + name + "}"},
		{On: Server, Text: "If " + name + " stays down, read its log, repair the error, and start it again", Command: "{log " + name + "}"},
		{On: Server, Text: "If " + name + " has no log, see whether its manifest exists", Command: "{manifests}", Unless: ErrorIsKnown},
		{On: Server, Does: Fix, Text: "If the manifest is missing, get the cluster's settings as the runbook says, and write it again", Command: "{new manifest " + name + "}", Unless: ErrorIsKnown},
	}
}

func awaitComponent(name string) []Step {
	wait := Step{Does: Wait, Text: "Wait a minute: " + name + " may be restarting"}
	return append([]Step{wait}, startComponent(name)...)
}

func findRefusedUpdate(name string) []Step {
	return []Step{
		{On: Server, Text: "Look for the name of the object in the log of " + name, Command: "{log " + name + "}"},
		{Text: "If a policy or webhook refuses an update, correct the object or the policy"},
	}
}

func restartComponent(name string) []Step {
	return []Step{
		{On: Server, Text: "Restart " + name, Command: "{restart " + name + "}"},
		{On: Server, Text: "If " + name + " hangs again, read its log", Command: "{log " + name + "}"},
	}
}
