package advice

import (
	"slices"

	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// procedures replace all steps of a fault on an installation where more differs than the commands. They are replaced
// as a whole, because later steps depend on earlier ones.
type procedures map[topic][]fault.Step

// topic is a fault in one of its declared forms. With fault.Any, it is a form that several faults share.
type topic struct {
	fault fault.Name
	form  fault.Form
}

// anyForm stands for all forms of a fault.
const anyForm fault.Form = "any"

// ownProcedures has them by the name of the installation.
var ownProcedures = map[string]procedures{
	"k3s":          rancherProcedures("k3s"),
	"rke2":         rancherProcedures("rke2"),
	"k0s":          k0sProcedures,
	"talos":        talosProcedures,
	"microk8s":     microk8sProcedures,
	"kops":         kopsProcedures,
	"openshift":    openshiftProcedures,
	"bottlerocket": bottlerocketProcedures,
	"managed":      managedProcedures,
}

// stepsOn returns the steps for a fault on an installation.
func stepsOn(installer string, kind *fault.Kind, form fault.Form) []fault.Step {
	if _, isDeclared := kind.Forms[form]; !isDeclared {
		form = ""
	}
	for _, about := range []topic{{kind.Name, form}, {kind.Name, anyForm}, {fault.Any, form}} {
		if steps, isOwn := ownProcedures[installer][about]; isOwn {
			return steps
		}
	}
	return kind.InForm(form).Steps
}

// HasOwnSteps reports whether an installation replaces the steps that a fault declares.
func HasOwnSteps(d *distro.Distro, kind *fault.Kind, form fault.Form) bool {
	return !slices.Equal(stepsOn(d.Name, kind, form), kind.InForm(form).Steps)
}

// withoutDocker is for nodes on which Docker cannot be a service.
var withoutDocker = []fault.Step{{Text: "Repair the pod that provides the socket of Docker, or turn off the check docker. Docker is not a service of {node}"}}

// askOtherSide is for a partition between nodes that do not have the program grapevine.
var askOtherSide = []fault.Step{
	{Does: fault.Look, Text: "Open the status page of a node on the other side"},
	{On: fault.FaultyNode, Text: "If the other side answers, compare the routes, and look at the routers and firewalls between the two sides", Command: "{routes}"},
	{Does: fault.Look, Text: "If the other side does not answer, check power and switches: its nodes may be down"},
}
