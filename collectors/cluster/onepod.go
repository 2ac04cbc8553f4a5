package cluster

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// These functions are for grapevine why, which explains a single pod.

// LacksRoom reports whether a message of the scheduler says that the nodes which a pod may use are full.
func LacksRoom(message string) bool {
	lacking := findLack(message)
	return lacking == room || strings.HasPrefix(string(lacking), "Insufficient ") || strings.Contains(string(lacking), "max volume count")
}

// BreaksOwnRule reports whether a message of the scheduler says that a pod asks for what it cannot get.
func BreaksOwnRule(message string) bool { return findLack(message) == ownRule }

// CommonTaints returns the taints that keep new pods from all workers.
func CommonTaints(objects []*corev1.Node) []corev1.Taint {
	var nodes []node
	for _, object := range objects {
		if n, counts := summarizeNode(object); counts {
			nodes = append(nodes, n)
		}
	}
	return commonBarriers(nodes)
}
