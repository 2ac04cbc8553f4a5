package fault

// EtcdDisk is a slow or failing file system that holds the data of etcd.
const EtcdDisk Name = "etcd-disk"

// EtcdDiskKind declares EtcdDisk.
var EtcdDiskKind = &Kind{
	Name:       EtcdDisk,
	Title:      "The disk below etcd is slow or fails",
	Area:       ControlPlaneArea,
	Level:      Ground,
	StarvedOf:  []Resource{DiskIO},
	Uses:       []Use{{Fault: Device}},
	Each:       true,
	ChangedBy:  []Thing{Machine},
	Conditions: []ConditionRule{{Condition: StorageReady}},
	Steps: []Step{
		{On: FaultyNode, Text: "See what else writes to the disk, and stop it. If nothing does, the disk is failing, or too slow for etcd", Command: "{disk writers}"},
		{On: FaultyNode, Text: "If this node has the etcd leader, find the ID of another member", Command: "{etcdctl} endpoint status --cluster -w table", Unless: OnlyEtcdMember},
		{On: FaultyNode, Text: "Make the other member the etcd leader", Command: "{etcdctl} move-leader ID", Unless: OnlyEtcdMember},
	},
	Avoid:   "Do not restart another etcd member now: etcd needs more than half of them.",
	AvoidIf: map[Situation]string{OnlyEtcdMember: keepEtcdData},
}
