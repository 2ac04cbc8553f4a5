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

// Unexplained is the form that the diagnosis gives to a finding without one, such as a slow answer.
const Unexplained Form = "unexplained"

// UsualForm returns the form whose steps apply to a finding without one: Unexplained if k declares it, otherwise none.
func (k *Kind) UsualForm() Form {
	if _, isDeclared := k.Forms[Unexplained]; isDeclared {
		return Unexplained
	}
	return ""
}

// lookBeforeRestart returns the steps for Unexplained. A restart adds load, and rarely makes a slow program fast.
func lookBeforeRestart(name, showLog, restart string) Variant {
	return Variant{Steps: []Step{
		{On: FaultyNode, Text: "See whether the node is short of CPU or memory, or waits for a disk", Command: "{load}"},
		{On: FaultyNode, Text: "See what " + name + " logs", Command: showLog, Unless: LogIsRead},
		{On: FaultyNode, Text: "Only if you find no reason and the problem lasts, restart " + name, Command: restart},
	}}
}

// WrongServer is a component that cannot connect to the server in its kubeconfig, while the kubelet reaches one.
const WrongServer Form = "wrong-server"

// componentLogs returns the logs of the scheduler or the controller manager.
func componentLogs(program distro.Program) []Log {
	return []Log{{Program: program, Forms: []Form{WrongServer}, Topics: []string{"dial tcp"}}, {Program: program}}
}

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
		{On: Server, Text: "If " + name + " has no log, see whether its manifest exists", Command: "{manifests}", Unless: LogIsRead},
		{On: Server, Text: "If the manifest is missing, get the cluster's settings as the runbook says, and write it again", Command: "{new manifest " + name + "}", Unless: LogIsRead},
	}
}

func awaitComponent(name string) []Step {
	wait := Step{Text: "Wait a minute: " + name + " may be restarting"}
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
