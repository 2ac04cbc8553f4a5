package fault

import (
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/distro"
)

// Log declares a log that may say why a fault occurs. The node that reports the fault reads it.
type Log struct {
	// One of these says whose log it is.

	Program    distro.Program
	Unit       string // of systemd; UnitBlank: those that the finding names
	PodsOf     Name   // the system pods without which this fault occurs, such as those of the network plugin
	SubjectPod bool   // the pod that the subject names as NAMESPACE/POD
	Balancer   bool   // what holds the shared address of the API servers on this node, such as kube-vip

	Forms []Form // for which it is read; empty: all
	// Topics are whole words in lower case, of which an error must have one. They are for faults that concern a small
	// part of what a program does, such as "sandbox" or "webhook". "{subject}" stands for the subject.
	Topics []string

	// These widen what counts as an error on the topics.

	AboutPods bool // errors about single pods
	AnyLevel  bool // lines of level info, because the topics quote the error itself
	MayBeOld  bool // errors that began long before the finding, because the fault shows only later

}

// LogsFor returns the logs to read for a form, in this order.
func (k *Kind) LogsFor(form Form) (logs []Log) {
	if form.IsObstacle() {
		return nil // the reason is known, and programs only log its effects
	}
	for _, log := range k.Logs {
		if len(log.Forms) == 0 || slices.Contains(log.Forms, form) {
			logs = append(logs, log)
		}
	}
	return logs
}
