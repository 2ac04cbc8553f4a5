package page

import (
	"slices"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// maxPods is how many names of pods are below a cause.
const maxPods = 100

// podsOf lists the system pods that do not run because of a cause, as NAMESPACE/POD.
func podsOf(cause diagnosis.Group) []string {
	var pods []string
	for _, g := range cause.WithEffects() {
		for p := range g.Findings() {
			if p.Check == "pods" && p.Status != health.Unknown {
				pods = append(pods, p.Subject)
			}
		}
	}
	slices.Sort(pods)
	pods = slices.Compact(pods)
	return pods[:min(maxPods, len(pods))]
}
