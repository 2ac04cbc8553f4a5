package fault

import "github.com/grapevine-mesh/grapevine/internal/distro"

// EtcdQuorum is a running etcd member that reaches too few others. It usually follows from an unhealthy member.
const EtcdQuorum Name = "etcd-quorum"

// EtcdQuorumKind declares EtcdQuorum.
var EtcdQuorumKind = &Kind{
	Name:       EtcdQuorum,
	Title:      "etcd members run, but do not reach each other",
	Area:       ControlPlaneArea,
	Level:      Cluster,
	RunsOn:     EtcdNodes,
	Uses:       []Use{{Fault: EtcdSplit}, {Fault: Etcd, AnyNode: true}},
	ChangedBy:  []Thing{EtcdSetup, InstallerFiles, OtherManifests},
	BlamedLogs: []Log{{Program: distro.Etcd, Topics: []string{"on peer endpoint", "cluster id mismatch", "x509"}}},
	Logs:       []Log{{Program: distro.Etcd, Topics: []string{"peer", "prober", "mismatch"}}},
	Steps: []Step{
		{On: FaultyNode, Text: "See which members etcd knows", Command: "{etcdctl} member list -w table"},
		{Text: "Read the log of each member that does not answer", Command: "{log etcd}"},
		{On: FaultyNode, Text: "If all members answer, look for a firewall on TCP 2380 between them", Command: "{firewall} | grep -iE 'drop|reject|2380'"},
	},
	Avoid: "Do not remove a member: that needs a quorum.",
}
