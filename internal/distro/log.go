package distro

import (
	"fmt"
	"strings"
)

// Log is where a component logs: a Journal, a File or a Container.
type Log interface {
	// tail returns the command that prints the last lines.
	tail(lines int) string
}

// Journal is the journal of a systemd unit.
type Journal struct {
	Unit  string
	Match string // text that the component's lines have; empty: all lines count
}

// File is a log file on the node.
type File struct{ Path string }

// Container is the log of a system pod. Its files can be read while the container runtime does not work.
type Container struct {
	Program Program // the name of the container
	// Namespace is set if the pod may have any name. Otherwise it is in kube-system, and named after the container.
	Namespace string
}

// Pods matches the directories of its pods in PodLogs.
func (c Container) Pods() string {
	if c.Namespace != "" {
		return c.Namespace + "_*"
	}
	firstWord, _, _ := strings.Cut(string(c.Program), "-") // the whole name twice would not fit on a terminal
	return "kube-system_" + firstWord + "-*"
}

// PodLogs is where the kubelet keeps the logs of pods, unless it has the setting podLogsDir.
const PodLogs = "/var/log/pods"

// Logs returns all logs of a program on this node, the most telling first.
func (n Node) Logs(program Program) []Log {
	log := n.Log(program)
	switch {
	case log == nil:
		return nil
	case program.IsControlPlane() && !n.Role.HasControlPlane && log == n.Log(Kubelet):
		return nil // an agent of k3s only logs that it misses its server
	case program == Runtime && log == Journal{Unit: docker.Service}:
		return []Log{Journal{Unit: "cri-docker"}, log}
	}
	return []Log{log}
}

// Supervisor returns the log of the service that starts a program, if the program has another one. RKE2 has such a service.
func (n Node) Supervisor(program Program) (Journal, bool) {
	component := n.component(program)
	_, isInJournal := component.Log.(Journal)
	isStartedByService := component.Restart == restartService || component.Start == restartService
	return Journal{Unit: n.Role.Service}, isStartedByService && !isInJournal
}

// How much of a log is shown: fewer lines if they are long.
const (
	usualLines = 50
	longLines  = 30
)

func (j Journal) tail(lines int) string {
	if j.Match != "" {
		return fmt.Sprintf("journalctl --no-pager -u %s -n 500 | grep %s | tail -n %d", j.Unit, j.Match, longLines)
	}
	return fmt.Sprintf("journalctl --no-pager -u %s -n %d", j.Unit, lines)
}

func (f File) tail(lines int) string { return fmt.Sprintf("tail -n %d %s", lines, f.Path) }

// tail reads the newest file, which is that of the last start.
func (c Container) tail(int) string {
	return fmt.Sprintf("ls -t {pod logs}/%s/%s/*.log | head -1 | xargs -r tail -n %d", c.Pods(), c.Program, longLines)
}
