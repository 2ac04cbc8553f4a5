package kernel

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/node/cgroups"
	"github.com/grapevine-mesh/grapevine/internal/node/nodepods"
)

var victimGroup = re(`task_memcg=([^,]+)`)

// victim is the pod or service in which the kernel has killed a process. It is zero for other messages.
type victim struct {
	cgroups.Owner
	pod nodepods.Pod // zero if it is not known
}

func victimOf(message string, pods *nodepods.Index) (v victim) {
	if match := victimGroup.FindStringSubmatch(message); match != nil {
		v.Owner, _ = cgroups.OwnerOf(match[1])
		v.pod, _ = pods.Lookup(v.PodUID)
	}
	return v
}

// details names the victim, as the beginning of the details of a finding.
func (v *victim) details() string {
	switch {
	case v.Owner == cgroups.Owner{}:
		return ""
	case v.pod.Name == "":
		return fmt.Sprintf("in %s, ", cmp.Or(v.Unit, "pod "+v.PodUID))
	case v.pod.MemoryLimit == 0:
		return fmt.Sprintf("in pod %s, which has no memory limit as a whole, ", v.pod)
	}
	return fmt.Sprintf("in pod %s with a limit of %s, ", v.pod, text.Size(float64(v.pod.MemoryLimit)))
}

// breaks returns what follows from the end of the process. Its pod or service says more than its name: an application
// may run an etcd of its own.
func (v *victim) breaks(process string) []fault.Name {
	if len(v.pod.Breaks) > 0 {
		return v.pod.Breaks
	}
	program := addon.OfProcess(process)
	if program == addon.Unknown && strings.HasPrefix(v.Unit, process) {
		program = addon.OfUnit(v.Unit)
	}
	return []fault.Name{fault.BrokenBy(program)}
}
