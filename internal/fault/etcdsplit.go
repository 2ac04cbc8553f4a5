package fault

// EtcdSplit is a member of etcd in a second cluster that has the purpose of the first.
const EtcdSplit Name = "etcd-split"

// SeparateCluster is the only form of EtcdSplit.
const SeparateCluster Form = "separate-cluster"

// EtcdSplitKind declares EtcdSplit.
var EtcdSplitKind = &Kind{
	Name:      EtcdSplit,
	Title:     "The members of etcd form separate clusters",
	Area:      ControlPlaneArea,
	Level:     Cluster,
	Late:      true,
	RunsOn:    EtcdNodes,
	Reasons:   []Form{SeparateCluster},
	ChangedBy: []Thing{Machine},
	StepsFor:  []Form{SeparateCluster},
	Steps: []Step{
		{On: FaultyNode, Text: "Count the objects in etcd, and compare that with a member of the other cluster", Command: "{etcdctl} get /registry --prefix --keys-only --limit=1 -w fields"},
		{Text: "Decide which cluster has your data. Take the API servers that use the other one out of service, and out of the load balancer: probably that of {node}"},
		{Text: "Save a snapshot of both clusters: each may have writes that the other lacks"},
		{Text: "Reset the nodes of the wrong cluster, remove their old members from the right one, and join them to it"},
	},
	Avoid: "Do not delete the data of a member before you know which cluster has your objects.",
}
