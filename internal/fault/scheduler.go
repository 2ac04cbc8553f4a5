package fault

import "github.com/grapevine-mesh/grapevine/internal/distro"

// Scheduler is an unhealthy kube-scheduler, or one without a leader.
const Scheduler Name = "scheduler"

// SchedulerKind declares Scheduler.
var SchedulerKind = &Kind{
	Name:      Scheduler,
	Title:     "The scheduler is unhealthy",
	Area:      ControlPlaneArea,
	Level:     Cluster,
	RunsOn:    ControlPlaneNodes,
	Uses:      []Use{{Fault: APIServer, AnyNode: true}},
	ChangedBy: []Thing{SchedulerSetup, InstallerFiles, OtherManifests},
	Logs:      componentLogs(distro.Scheduler),
	StepsFor:  []Form{FailsChecks, ReturnsErrors},
	Steps:     inspectComponent("kube-scheduler"),
	Forms:     componentForms("kube-scheduler"),
}
