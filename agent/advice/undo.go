package advice

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

// Change is a change that may be the reason of a cause.
type Change struct {
	change.Change
	Nodes []Node // that have it
}

// The blanks of the steps that undo a change. Their values come from other nodes, so they are quoted in commands.
const (
	thingBlank  fault.Blank = "THING"
	beforeBlank fault.Blank = "BEFORE"
	ownerBlank  fault.Blank = "OWNER" // the name of a workload, without its kind
)

// getOwner begins a command that prints a workload of either kind.
const getOwner = "$(kubectl -n NAMESPACE get deploy,ds --field-selector metadata.name=OWNER -o "

// The names that the node does not know: it sees only the volume of a pod.
const (
	findWorkload  = getOwner + "name)"
	findConfigMap = getOwner + `jsonpath='{..volumes[?(@.name=="'VOLUME'")].configMap.name}')`
)

// undo returns the steps that undo a change on nodes like c.Node. There are none for a reboot, a new kernel or a renewed
// certificate.
func (c *Cause) undo(ch *change.Change) []fault.Step {
	switch ch.Kind {
	case change.Sysctl:
		if ch.Before == "" {
			return nil
		}
		return []fault.Step{
			{On: fault.FaultyNode, Text: "Set THING back to BEFORE", Command: "sysctl -w THING=BEFORE"},
			{On: fault.FaultyNode, Does: fault.Look, Text: "See whether a file sets THING again at the next boot, and correct it", Command: "grep -rsF THING /etc/sysctl.conf /etc/sysctl.d"},
		}
	case change.ConfigMap:
		return []fault.Step{
			{On: fault.Kubectl, Text: "Undo the change of THING", Command: "kubectl -n NAMESPACE edit configmap " + findConfigMap},
			{On: fault.Kubectl, Does: fault.Restart, Text: "Restart the pods of OWNER, so that they read the file", Command: "kubectl -n NAMESPACE rollout restart " + findWorkload},
		}
	case change.Image, change.Command:
		return []fault.Step{c.undoRollout(ch)}
	case change.Taints:
		return []fault.Step{{Text: "Undo the change of the taints of NODES with kubectl taint, or with kubectl uncordon"}}
	case change.Addresses:
		return []fault.Step{{On: fault.FaultyNode, Text: "Undo the change of the network interfaces"}}
	case change.Version:
		canGoBack := ch.Name == string(distro.Kubelet) || ch.Name == string(distro.Runtime) // etcd may have converted its data
		if !canGoBack || ch.Before == "" {
			return nil
		}
		return []fault.Step{c.andRestart("Install the earlier version, BEFORE", ch.Key)}
	case change.Machine:
		if ch.Key != change.HostName || ch.Before == "" {
			return nil
		}
		return []fault.Step{c.andRestart("Set the host name back to BEFORE", ch.Key)}
	case change.Credential:
		if ch.What != change.Removed {
			return nil
		}
	}
	if !path.IsAbs(ch.Name) {
		return nil
	}
	return []fault.Step{c.andRestart(undoFile(ch), ch.Key)}
}

func undoFile(ch *change.Change) string {
	switch ch.What {
	case change.Removed:
		return "Put THING back"
	case change.NewFile:
		return "Move THING out of its directory"
	}
	return "Undo the change of THING"
}

func (c *Cause) undoRollout(ch *change.Change) fault.Step {
	if c.Fault.Name == fault.Pods && c.Names[fault.WorkloadBlank] != "" {
		return fault.Step{On: fault.Kubectl, Text: "Undo the rollout that has changed the THING", Command: "kubectl -n {namespace} rollout undo WORKLOAD"}
	}
	if ch.Before == "" {
		return fault.Step{On: fault.Kubectl, Text: "Undo the rollout that has changed the THING, with kubectl rollout undo"}
	}
	return fault.Step{On: fault.Kubectl, Text: "Set the THING back to BEFORE, with kubectl rollout undo or kubectl set image"}
}

// andRestart returns a step that ends with the restart which a thing needs to take effect, if it needs one.
func (c *Cause) andRestart(sentence string, thing change.Key) fault.Step {
	step := fault.Step{On: fault.FaultyNode, Text: sentence}
	name, command := c.restartFor(thing)
	if command == "" {
		return step
	}
	step.Text += ", and restart " + name
	step.Command = command
	if strings.Contains(thing.Name, "/systemd/") {
		step.Command = "systemctl daemon-reload; " + command
	}
	return step
}

// hostServices are no part of an installation. Each has its files in a directory of its name below /etc.
var hostServices = []string{"docker", "haproxy", "keepalived"}

// restartFor returns the program that reads a thing when it starts, and its restart. Both are empty if no program does.
func (c *Cause) restartFor(thing change.Key) (name, command string) {
	if service := path.Base(path.Dir(thing.Name)); slices.Contains(hostServices, service) {
		return service, "systemctl --no-block restart " + service
	}
	program := c.readerOf(thing)
	if program == "" {
		return "", ""
	}
	return c.nameOf(program), "{" + string(distro.Restart.Of(program)) + "}"
}

// programOfSetup has the programs that an installation can restart. The installer's files are read by the service of the kubelet.
var programOfSetup = map[fault.Thing]distro.Program{
	fault.InstallerFiles:         distro.Kubelet,
	fault.KubeletSetup:           distro.Kubelet,
	fault.RuntimeSetup:           distro.Runtime,
	fault.EtcdSetup:              distro.Etcd,
	fault.APIServerSetup:         distro.APIServer,
	fault.ControllerManagerSetup: distro.ControllerManager,
	fault.SchedulerSetup:         distro.Scheduler,
	fault.ServiceProxySetup:      distro.KubeProxy,
}

// readerOf returns the program whose restart makes a change take effect; empty if that needs none. Of several that read a
// file, it is the one that fails.
func (c *Cause) readerOf(thing change.Key) (reader distro.Program) {
	for _, effect := range thing.Effects() {
		program := programOfSetup[effect.Thing]
		needsRestart := len(effect.Readers) > 0 || thing.Kind == change.Version
		isFaulty := effect.Thing == fault.SetupOf(c.Fault.Name)
		isBest := reader == "" || isFaulty
		if program != "" && needsRestart && isBest {
			reader = program
		}
	}
	return reader
}

// nameOf returns what a restart of a program restarts on c.Node.
func (c *Cause) nameOf(program distro.Program) string {
	if c.installationOf(&c.Node).RestartsService(program) {
		return "{service}"
	}
	return ownName(program)
}

// ownerOfLog is like nameOf, but a part of a service may have a log file of its own.
func (c *Cause) ownerOfLog(program distro.Program) string {
	if _, hasOwnFile := c.installationOf(&c.Node).Log(program).(distro.File); hasOwnFile {
		return ownName(program)
	}
	return c.nameOf(program)
}

func ownName(program distro.Program) string {
	switch program {
	case distro.Runtime:
		return "{runtime}"
	case distro.Kubelet:
		return "the kubelet"
	}
	return string(program)
}

// undoing returns the cause with the nodes of a change and with the values of its blanks.
func (c *Cause) undoing(ch *Change) *Cause {
	about := c.on(ch.Nodes)
	about.Names = fault.Names{}
	maps.Copy(about.Names, c.Names)
	about.Names[thingBlank] = ch.Title()
	about.Names[beforeBlank] = ch.Before
	about.Names[nodesBlank] = listNodes(about.Nodes)
	if ch.Kind == change.ConfigMap {
		about.Names[fault.NamespaceBlank], about.Names[ownerBlank], _ = strings.Cut(ch.Workload(), "/")
		about.Names[fault.VolumeBlank] = path.Base(path.Dir(ch.Name))
	}
	return about
}

// undoable returns the changes that can be undone. One thing that was changed in different ways is one of them.
func (c *Cause) undoable() (changes []Change) {
	for _, ch := range c.Changes {
		if len(ch.Nodes) == 0 || len(c.undo(&ch.Change)) == 0 {
			continue
		}
		isSame := func(other Change) bool {
			return other.Key == ch.Key && other.Before == ch.Before && undoFile(&other.Change) == undoFile(&ch.Change)
		}
		if i := slices.IndexFunc(changes, isSame); i >= 0 {
			changes[i].Nodes = slices.Concat(changes[i].Nodes, ch.Nodes)
		} else {
			changes = append(changes, ch)
		}
	}
	return changes
}

// writeUndo adds the steps that undo the changes. The first is the most probable reason.
func (w *writer) writeUndo(changes []Change) {
	c := w.cause
	for i, ch := range changes {
		w.cause = c.undoing(&ch)
		w.typed = nil // the same restart has to be typed again
		steps := w.cause.undo(&ch.Change)
		steps[0].Does = fault.Undo
		if i > 0 {
			steps[0].Text = ifItLasts(steps[0].Text)
		}
		w.writeAll(steps)
	}
	w.cause = c
}
