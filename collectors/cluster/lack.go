package cluster

import (
	"math"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	resourcehelper "k8s.io/component-helpers/resource"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// lack is what the cluster does not have for a pod: one of the constants, or a reason in the words of the scheduler.
type lack string

const (
	ownRule  lack = ""          // nothing: the pod asks for what it cannot get, such as a label with a typo
	room     lack = "room"      // processors, memory, local storage or places for pods
	openNode lack = "open node" // each node is tainted or cordoned
)

// The reasons for which the scheduler rejects a node.
var (
	closedReasons  = lazy.MustCompile(`taint|tolerate|were unschedulable|^no nodes available`)
	selectorReason = lazy.MustCompile(`node affinity/selector|match node selector|satisfy plugin`)
	roomReasons    = lazy.MustCompile(`^(Insufficient (cpu|memory|ephemeral-storage)|Too many pods)$`)
	ownReasons     = lazy.MustCompile(`affinity|topology spread|free ports|volume zone|available disk|ReadWriteOncePod|not found|being deleted`)
)

// findLack reads a message such as "0/3 nodes are available: 1 Insufficient cpu, 2 Insufficient memory." Of the nodes
// that the pod may use, it returns what most of them lack.
func findLack(message string) lack {
	sentence, _, _ := strings.Cut(message+" ", ". ")
	if _, reasons, hasCount := strings.Cut(sentence, " nodes are available: "); hasCount {
		sentence = reasons
	}
	found := openNode
	most := 0
	for part := range strings.SplitSeq(sentence, ", ") {
		nodes, reason := cutCount(part)
		var lacking lack
		switch {
		case closedReasons.MatchString(reason):
			continue
		case selectorReason.MatchString(reason):
			lacking = ownRule
			nodes = 0 // it counts only if the pod selects no node that is open
		case roomReasons.MatchString(reason):
			lacking = room
		case ownReasons.MatchString(reason):
			lacking = ownRule
		default:
			lacking = lack(text.Clip(reason, 100))
		}
		winsTie := nodes == most && lacking != room
		if nodes > most || winsTie {
			found = lacking
			most = nodes
		}
	}
	return found
}

// cutCount returns 1 for a reason that does not begin with a number of nodes.
func cutCount(part string) (nodes int, reason string) {
	count, reason, _ := strings.Cut(part, " ")
	if nodes, err := strconv.Atoi(count); err == nil {
		return nodes, reason
	}
	return 1, part
}

var resources = [...]corev1.ResourceName{corev1.ResourceCPU, corev1.ResourceMemory, corev1.ResourceEphemeralStorage, corev1.ResourcePods}

// size has an amount of each of the resources.
type size [len(resources)]float64

// sizeOf takes the amount of the resources that the list does not have.
func sizeOf(list corev1.ResourceList, missing float64) (s size) {
	for i, name := range resources {
		s[i] = missing
		if quantity, exists := list[name]; exists {
			s[i] = quantity.AsApproximateFloat64()
		}
	}
	return s
}

func sizeOfNode(n *corev1.Node) size { return sizeOf(n.Status.Allocatable, math.Inf(1)) }

func sizeOfPod(pod *corev1.Pod) size {
	requests := resourcehelper.PodRequests(pod, resourcehelper.PodResourcesOptions{})
	requests[corev1.ResourcePods] = *resource.NewQuantity(1, resource.DecimalSI)
	return sizeOf(requests, 0)
}

func (s size) fitsInto(space size) bool {
	for i := range s {
		if s[i] > space[i] {
			return false
		}
	}
	return true
}

// take subtracts s from the first of the spaces into which it fits, and reports whether there is one.
func (s size) take(spaces []size) bool {
	first := slices.IndexFunc(spaces, s.fitsInto)
	if first < 0 {
		return false
	}
	for i := range s {
		spaces[first][i] -= s[i]
	}
	return true
}
