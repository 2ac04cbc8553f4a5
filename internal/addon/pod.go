package addon

import (
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

// AppLabel is the label that says to which add-on a pod belongs.
const AppLabel = "k8s-app"

// Pod is what is known of a pod. All fields but Name may be empty.
type Pod struct {
	Name     string
	Node     string   // without it, a static pod is not recognized
	Workload string   // the DaemonSet, Deployment or StatefulSet that owns it
	App      string   // the value of AppLabel
	Args     []string // of all its containers
	Images   []string // likewise
}

var (
	// podSuffixes are what controllers append to the name of a workload. Kubernetes generates them without vowels, which
	// tells them from words.
	podSuffixes = []*lazy.Regexp{
		lazy.MustCompile(`-[^aeiouy.-]{5}$`),                   // DaemonSet
		lazy.MustCompile(`-[^aeiouy.-]{6,10}-[^aeiouy.-]{5}$`), // Deployment
		lazy.MustCompile(`-\d+$`),                              // StatefulSet
	}
	// versionSuffix is part of the name of some workloads, such as metrics-server-v0.4.5 on GKE.
	versionSuffix = lazy.MustCompile(`-v\d[\d.]*$`)
)

// BelongsTo reports whether the pod is one of a workload, or the static pod of that name.
func (p Pod) BelongsTo(workload string) bool { return slices.Contains(p.workloads(), workload) }

// workloads returns the names that the workload of the pod may have.
func (p Pod) workloads() []string {
	if p.Workload != "" {
		return []string{p.Workload}
	}
	names := []string{p.Name}
	if name, isStatic := p.staticName(); isStatic {
		names = append(names, name)
	}
	for _, suffix := range podSuffixes {
		if at := suffix.FindStringIndex(p.Name); at != nil {
			names = append(names, p.Name[:at[0]])
		}
	}
	return names
}

// staticName returns the name in the manifest of a static pod. The kubelet appends that of its node. Either may have a
// domain that the other lacks.
func (p Pod) staticName() (name string, isStatic bool) {
	name, endsWithNode := strings.CutSuffix(withoutDomain(p.Name), "-"+withoutDomain(strings.ToLower(p.Node)))
	return name, endsWithNode && p.Workload == ""
}

func withoutDomain(name string) string {
	name, _, _ = strings.Cut(name, ".")
	return name
}
