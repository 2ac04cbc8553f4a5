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
	ChangedBy: []Thing{SchedulerSetup, InstallerFiles, OtherManifests, Credentials},
	Logs:      componentLogs(distro.Scheduler),
	Steps:     restartComponent("kube-scheduler"),
	Forms: map[Form]Variant{
		NotRunning:  {Steps: startComponent("kube-scheduler")},
		WrongServer: {Steps: correctServer("kube-scheduler")},
		ShutsDown:   {Steps: awaitComponent("kube-scheduler")},
		NotUpdated:  {Steps: findRefusedUpdate("kube-scheduler")},
	},
}
