package fault

import "github.com/grapevine-mesh/grapevine/internal/distro"

// ControllerManager is an unhealthy kube-controller-manager, or one without a leader.
const ControllerManager Name = "controller-manager"

// ControllerManagerKind declares ControllerManager.
var ControllerManagerKind = &Kind{
	Name:      ControllerManager,
	Title:     "The controller manager is unhealthy",
	Area:      ControlPlaneArea,
	Level:     Cluster,
	RunsOn:    ControlPlaneNodes,
	Uses:      []Use{{Fault: Tokens, AnyNode: true}, {Fault: APIServer, AnyNode: true}},
	ChangedBy: []Thing{ControllerManagerSetup, InstallerFiles, OtherManifests},
	Logs:      componentLogs(distro.ControllerManager),
	StepsFor:  []Form{FailsChecks, ReturnsErrors},
	Steps:     inspectComponent("kube-controller-manager"),
	Forms:     componentForms("kube-controller-manager"),
}
