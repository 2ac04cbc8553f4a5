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
		{On: FaultyNode, Text: "Restart Docker", Command: "systemctl restart docker"},
		{On: FaultyNode, Text: "If Docker stops or hangs again, read its log", Command: "journalctl --no-pager -u docker -n 30", Unless: LogIsRead},
	},
	Forms: map[Form]Variant{Unexplained: lookBeforeRestart("Docker", "journalctl --no-pager -u docker -n 30", "systemctl restart docker")},
	Avoid: "Without live-restore the restart ends its containers.",
}
