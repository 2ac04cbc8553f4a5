package fault

// EtcdLearner is a member of etcd that has joined as a learner and was not promoted.
const EtcdLearner Name = "etcd-learner"

// NotPromoted is the form of EtcdLearner in which the learner is on the node that reports it.
const NotPromoted Form = "not-promoted"

// EtcdLearnerKind declares EtcdLearner. A learner rejects the commands, so the diagnosis gives the steps a node with a voter.
var EtcdLearnerKind = &Kind{
	Name:        EtcdLearner,
	Title:       "An etcd member stays a learner",
	Area:        ControlPlaneArea,
	Level:       Cluster,
	Late:        true,
	NeedsAction: true,
	RunsOn:      EtcdNodes,
	Reasons:     []Form{NotPromoted},
	ChangedBy:   []Thing{Machine},
	StepsFor:    []Form{NotPromoted},
	Steps: []Step{
		{On: OneFaultyNode, IsExact: true, Does: Fix, Text: "Promote the etcd learner", Command: "{etcdctl} member promote MEMBER"},
		{Does: Look, Text: "If etcd refuses because the learner is not in sync with the leader, check its disk and its connection to the other members"},
	},
	Avoid: "Do not stop another member: a learner does not count for the quorum.",
}
