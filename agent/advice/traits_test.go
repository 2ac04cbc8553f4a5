package advice

import (
	"fmt"
	"slices"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/distro"
)

// traits is what the tests know of a distribution. It is written down apart from package distro, which it checks.
type traits struct {
	brings []string // programs that other distributions do not have
	lacks  []string // usual programs that its nodes may not have
	// keepsPods are the ends of its own commands of which it is known that pods survive them.
	keepsPods []string
	// controlPlane is the service whose restart also restarts the control plane.
	controlPlane string
	mayBeHosted  bool // a provider may run the control plane
}

// traitsTable names traitsOf in messages.
const traitsTable = "the table traitsOf in agent/advice/traits_test.go"

var traitsOf = map[string]traits{
	"kubeadm": {brings: []string{"kubeadm"}},
	"k3s": {
		brings:       []string{"k3s"},
		lacks:        []string{"crictl", "ctr"},
		keepsPods:    []string{"restart k3s", "restart k3s-agent"},
		controlPlane: "k3s",
	},
	"rke2": {brings: []string{"rke2"}, keepsPods: []string{"restart rke2-server", "restart rke2-agent"}},
	"k0s": {
		brings:       []string{"k0s"},
		lacks:        []string{"crictl", "ctr"},
		keepsPods:    []string{"restart k0scontroller", "restart k0sworker"},
		controlPlane: "k0scontroller",
	},
	"talos": {brings: []string{"talosctl"}, keepsPods: []string{"service kubelet restart"}},
	"microk8s": {
		brings:    []string{"microk8s", "snap"},
		lacks:     []string{"crictl", "ctr"},
		keepsPods: []string{"daemon-kubelite", "daemon-containerd", "daemon-apiserver-proxy", "daemon-k8s-dqlite", "front-proxy-client.crt"},
	},
	"kops":      {brings: []string{"kops"}, lacks: []string{"crictl"}},
	"openshift": {lacks: []string{"ctr", "pidstat", "tcpdump"}},
	"bottlerocket": {
		brings:      []string{"apiclient"},
		lacks:       []string{"crictl", "curl", "dig", "awk", "sed", "chronyc", "timedatectl", "grapevine"},
		mayBeHosted: true,
	},
	"managed": {lacks: []string{"crictl"}, mayBeHosted: true},
}

// usuallyKeepsPods is keepsPods for all distributions.
var usuallyKeepsPods = []string{"restart kubelet", "restart containerd", "restart crio", "restart etcd"}

// isForeign reports whether only other distributions have a program.
func (own traits) isForeign(program string) bool {
	for _, other := range traitsOf {
		if slices.Contains(other.brings, program) {
			return !slices.Contains(own.brings, program)
		}
	}
	return false
}

func TestEveryDistributionHasTraits(t *testing.T) {
	for _, d := range distro.All {
		if _, isListed := traitsOf[d.Name]; !isListed {
			t.Errorf("%s: add it to %s", d.Name, traitsTable)
		}
	}
}

// reportOnce returns a function that reports each problem of a distribution once, with the first example of it.
// An empty problem is none.
func reportOnce(t *testing.T) func(c *Cause, problem string) {
	reported := map[string]bool{}
	return func(c *Cause, problem string) {
		t.Helper()
		message := fmt.Sprintf("%s: %s", c.Node.Installer, problem)
		if problem != "" && !reported[message] {
			reported[message] = true
			t.Errorf("%s (first in the fault %s, form %q)", message, c.Fault.Name, c.Form)
		}
	}
}
