package fault

// Docker is an unhealthy Docker daemon.
const Docker Name = "docker"

// DockerKind declares Docker.
var DockerKind = &Kind{
	Name:       Docker,
	Title:      "Docker is unhealthy",
	Area:       NodeArea,
	Level:      Cluster,
	StarvedOf:  Resources,
	Early:      true,
	Late:       true,
	ChangedBy:  []Thing{RuntimeSetup, InstallerFiles},
	Conditions: []ConditionRule{{Condition: ContainerRuntimeReady}},
	Logs:       []Log{{Unit: "docker"}},
	Steps: []Step{
		{On: FaultyNode, Text: "Restart it", Command: "systemctl restart docker"},
		{On: FaultyNode, Text: "It stops or hangs again? Read why", Command: "journalctl --no-pager -u docker -n 30", Unless: LogIsRead},
	},
	Forms: map[Form]Variant{Unexplained: lookBeforeRestart("journalctl --no-pager -u docker -n 30", "systemctl restart docker")},
	Avoid: "Without live-restore the restart ends its containers.",
}
