package kernel

import (
	"cmp"
	"fmt"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/node/cgroups"
	"github.com/grapevine-mesh/grapevine/internal/node/nodepods"
)

var victimGroup = re(`task_memcg=([^,]+)`)

// victimOf names the pod or service in which the kernel has killed a process, as the beginning of the details. It is empty
// for other messages.
func victimOf(message string, pods *nodepods.Index) string {
	match := victimGroup.FindStringSubmatch(message)
	if match == nil {
		return ""
	}
	owner, hasOwner := cgroups.OwnerOf(match[1])
	pod, isKnown := pods.Lookup(owner.PodUID)
	switch {
	case !hasOwner:
		return ""
	case !isKnown:
		return fmt.Sprintf("in %s, ", cmp.Or(owner.Unit, "pod "+owner.PodUID))
	case pod.MemoryLimit == 0:
		return fmt.Sprintf("in pod %s, which has no memory limit as a whole, ", pod)
	}
	return fmt.Sprintf("in pod %s with a limit of %s, ", pod, text.Size(float64(pod.MemoryLimit)))
}
