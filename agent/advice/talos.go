package advice

import "github.com/grapevine-mesh/grapevine/internal/fault"

const (
	talosctl = "talosctl -n {address} "
	// talosEdit refuses a change that needs a reboot. Without the mode, it would reboot the node without a drain.
	talosEdit = talosctl + "edit machineconfig --mode no-reboot"
)

// Steps that are not replaced here and need a shell are done in a debug pod. That needs a working control plane,
// kubelet and runtime, and does not have the files of the node in their usual places.
var talosProcedures = procedures{
	{fault.APIServer, ""}: {
		{On: fault.Server, Text: "Ask the API server which of its checks fails", Command: "kubectl --server=https://{address}:6443 get --raw '/readyz?verbose'"},
		{On: fault.Server, Text: "Read the log of the API server", Command: "{log kube-apiserver}"},
	},
	{fault.APIServer, fault.Balancer}: {
		{Text: "The API servers run, but nodes do not reach them at {host}. Start the load balancer there, or look for a firewall in front of it"},
		{On: fault.Server, Text: "If the address is a virtual IP of Talos, see whether a server has it", Command: talosctl + "get addresses"},
		{On: fault.Kubectl, Does: fault.Fix, Text: "Until the address works, use an API server directly", Command: "kubectl --server=https://{peer}:6443 get nodes"},
	},
	{fault.APIServer, fault.Unresolved}: {
		{On: fault.FaultyNode, Text: "See which name servers the node asks", Command: talosctl + "get resolvers"},
		{On: fault.FaultyNode, Does: fault.Fix, Text: "Add {host} to the name servers again. Until then, add it to machine.network.extraHostEntries", Command: talosEdit},
	},
	{fault.Certificates, ""}: {
		{On: fault.FaultyNode, Text: "Talos renews the certificates of the control plane itself. See why it has not", Command: talosctl + "logs controller-runtime --tail 50"},
		{On: fault.FaultyNode, Text: "If the certificate is the kubelet's, restart the kubelet", Command: "{restart kubelet}"},
	},
	{fault.Certificates, fault.KubeletClient}: {
		{On: fault.FaultyNode, Does: fault.Fix, Text: "Restart the kubelet, which requests a new certificate", Command: "{restart kubelet}"},
		{On: fault.FaultyNode, Text: "If the kubelet gets no certificate, read its log", Command: "{log kubelet}"},
	},
	{fault.Certificates, fault.Authority}: {
		{
			Text:    "See in a dry run how the CA of Kubernetes would be replaced. ADDRESS is that of one server. Other CAs are replaced in the machine configuration",
			Command: "talosctl -n ADDRESS rotate-ca --talos=false",
		},
		{Does: fault.Fix, Text: "Replace the CA and its key on all nodes. The control plane and the kubelets restart", Command: "talosctl -n ADDRESS rotate-ca --talos=false --dry-run=false"},
		{
			Does:    fault.Fix,
			Text:    "Get new credentials. Then restart the pods that use the API, and put the new CA into your saved machine configurations",
			Command: "talosctl -n ADDRESS kubeconfig",
		},
	},

	{fault.Etcd, ""}:                        talosInspectEtcd,
	{fault.LostQuorum, fault.ReturnsErrors}: talosInspectEtcd,
	{fault.Etcd, fault.Corrupt}: {
		{On: fault.OneFaultyNode, Text: "See which member has raised the alarm", Command: talosctl + "etcd alarm list"},
		fault.EtcdKind.Forms[fault.Corrupt].Steps[1],
		{On: fault.OneFaultyNode, Does: fault.Fix, Text: "Allow requests to etcd again", Command: talosctl + "etcd alarm disarm"},
	},
	{fault.Etcd, fault.Hangs}:       talosRestartEtcd,
	{fault.LostQuorum, fault.Hangs}: talosRestartEtcd,
	{fault.Etcd, fault.QuotaUsed}: {
		{On: fault.EachEtcdNode, Does: fault.Fix, Text: "Make the etcd database smaller. The member stops for a moment", Command: "talosctl -n ADDRESS etcd defrag"},
		{
			On:      fault.OneFaultyNode,
			Text:    "See the size of the database. If it is still at the quota, raise quota-backend-bytes in cluster.etcd.extraArgs, then drain and reboot one server after the other",
			Command: talosctl + "etcd status",
		},
		{On: fault.OneFaultyNode, Does: fault.Fix, Text: "Allow writes to etcd again", Command: talosctl + "etcd alarm disarm"},
	},
	{fault.EtcdDisk, ""}: {
		fault.EtcdDiskKind.Steps[0],
		{On: fault.OneFaultyNode, Does: fault.Fix, Text: "Let another member of etcd take over as the leader", Command: talosctl + "etcd forfeit-leadership", If: fault.LeadsEtcd},
		{On: fault.FaultyNode, Does: fault.Fix, Text: "If this member is the leader, let another one take over", Command: talosctl + "etcd forfeit-leadership", If: fault.UnknownLeader},
	},
	{fault.EtcdSplit, ""}: append([]fault.Step{
		{On: fault.EachEtcdNode, Text: "Compare the leaders and the sizes of the databases", Command: "talosctl -n ADDRESS etcd status"},
	}, fault.EtcdSplitKind.Steps[1:]...),
	{fault.EtcdLearner, ""}: {
		{Text: "Talos promotes a learner itself. See why it has not. ADDRESS is that of the learner", Command: "talosctl -n ADDRESS logs etcd --tail 50"},
		fault.EtcdLearnerKind.Steps[1],
	},
	{fault.EtcdQuorum, ""}: {
		{On: fault.FaultyNode, Text: "See which members etcd does not reach", Command: "{log etcd}"},
		{On: fault.EachEtcdNode, Text: "See whether the member runs", Command: "talosctl -n ADDRESS service etcd"},
		{On: fault.FaultyNode, Text: "If all members run, look for a firewall on TCP 2380 between them", Command: "{firewall}"},
	},
	{fault.Elections, ""}: {
		{On: fault.EachEtcdNode, Text: "Look for warnings about a slow disk or lost connections", Command: "talosctl -n ADDRESS logs etcd --tail 100"},
		{On: fault.EachEtcdNode, Text: "If the disk is slow, see what else writes to it", Command: "talosctl -n ADDRESS cgroups --preset io"},
	},
	{fault.KubeletAccess, ""}: {
		{On: fault.FaultyNode, Text: "See whether the firewall allows TCP 10250 from the servers", Command: "{firewall}"},
		{On: fault.FaultyNode, Text: "See at which address the kubelet listens", Command: talosctl + "netstat --listening --tcp | grep 10250"},
	},

	{fault.CRI, fault.CgroupDriver}: {
		{
			On:      fault.FaultyNode,
			Does:    fault.Fix,
			Text:    "Remove cgroupDriver from machine.kubelet, and SystemdCgroup from machine.files: Talos has no systemd",
			Command: talosctl + "edit machineconfig --mode staged",
		},
		{On: fault.FaultyNode, Text: "Apply the change", Command: "{restart runtime}"},
	},
	{fault.CRI, fault.NoPodImage}: {
		{On: fault.FaultyNode, Does: fault.Fix, Text: "Pull the image that every pod needs. A kubelet that is short of disk space removes it", Command: "{pull image}"},
		{On: fault.FaultyNode, Does: fault.Fix, Text: "If no registry answers, add one that has the image to machine.registries.mirrors", Command: talosEdit},
	},
	{fault.CRI, fault.NoSpace}: {
		{On: fault.FaultyNode, Text: "See which file system has no space left", Command: talosctl + "mounts"},
		talosFreeSpace[1],
	},
	{fault.Docker, anyForm}: withoutDocker,
	{fault.PodStart, fault.NoPodAddresses}: {
		{On: fault.FaultyNode, Text: "See which addresses the CNI plugin has reserved", Command: talosctl + "list -r /var/lib/cni/networks"},
		{
			On:      fault.Kubectl,
			Text:    "Compare the reserved addresses with the pods. Delete the files of unused addresses in a debug pod, below /host",
			Command: "kubectl get pods -A -o wide --field-selector spec.nodeName={node}",
		},
		{Text: "If all reserved addresses are in use, add addresses to the subnet or pool of the CNI plugin, or lower maxPods of the kubelet"},
	},
	{fault.Clock, ""}: {
		{On: fault.FaultyNode, Text: "Compare the node's time with that of its time server", Command: talosctl + "time"},
		{On: fault.FaultyNode, Does: fault.Fix, Text: "If the time server does not answer, let the node reach it on UDP 123, or set another one in machine.time.servers", Command: talosEdit},
	},
	{fault.Device, ""}: {
		fault.DeviceKind.Steps[0],
		{On: fault.FaultyNode, Text: "See which disk {subject} is, and test or replace it", Command: talosctl + "get disks"},
	},
	{fault.Disk, fault.NetworkFiles}: {
		{On: fault.FaultyNode, Text: "Find the server of the file system", Command: talosctl + "read /proc/mounts | grep -E ' (nfs|cifs|smb|ceph|fuse)'"},
		{Text: "Start the file server, or repair the network to it. Programs that wait for it then continue"},
		{Text: "If the file server is gone for good, delete the pods that use it. If they do not end, drain and reboot {node}"},
	},
	{fault.FullDisk, ""}:             talosFreeSpace,
	{fault.FullDisk, fault.EtcdData}: talosFreeSpace,
	{fault.FullDisk, fault.NoInodes}: {
		{
			On:      fault.FaultyNode,
			Text:    "See which directories have the most files. The file system has space, but no inodes",
			Command: talosctl + "list -r {subject} | cut -d/ -f1-4 | uniq -c | sort -n | tail",
		},
		{Text: "Delete the pod that has written the files, or clean up its volume"},
	},
	{fault.Kernel, ""}: {
		fault.KernelKind.Steps[0],
		{
			On:      fault.FaultyNode,
			Text:    "See which processes hang now. If they wait for a network file system, repair its server; if for a disk, replace it",
			Command: talosctl + "processes | grep -w D",
		},
	},
	{fault.OutOfMemory, ""}: {
		{On: fault.FaultyNode, Text: "See which pod uses most memory", Command: talosctl + "cgroups --preset memory"},
		{Text: "Raise the memory limit of that pod, or undo its last change"},
	},
	{fault.Silent, ""}: {
		{Does: fault.Look, Text: "Look at {node} from outside: its power, its hypervisor or cloud. The dashboard on its console shows its network"},
		{On: fault.FaultyNode, Text: "If the node answers again, see what has happened since its boot", Command: "{kernel log} | tail -50"},
	},
	{fault.System, ""}: {
		{On: fault.FaultyNode, Text: "See what is short, and what uses it", Command: talosctl + "cgroups --preset psi"},
	},
	{fault.System, fault.FailedService}: {
		{On: fault.FaultyNode, Text: "See which services have failed", Command: talosctl + "service"},
	},
	{fault.System, fault.Forwarding}:       talosForward,
	{fault.System, fault.BridgeUnfiltered}: talosForward,

	{fault.Any, fault.NoForwarding}: talosForward,
	{fault.Split, ""}:               askOtherSide,
	{fault.HostNetwork, fault.SameAddress}: {
		{Text: "Give one of the two nodes another address, in its machine configuration or on the DHCP server. Until then, talosctl may reach either"},
	},
	{fault.Link, fault.TableFull}: {
		{On: fault.FaultyNode, Text: "See the limit of the connection tracking table", Command: talosctl + "read /proc/sys/net/netfilter/nf_conntrack_max"},
		{On: fault.FaultyNode, Does: fault.Fix, Text: "Set net.netfilter.nf_conntrack_max in machine.sysctls to twice its present value", Command: talosEdit},
	},
	{fault.MTU, ""}: {
		{
			On:      fault.FaultyNode,
			Text:    "See the MTU of the node's network devices, and compare them with another node and the switches",
			Command: talosctl + "get links -o yaml | grep -E ' (id|mtu):'",
		},
		{Text: "Lower the MTU that is too large in the machine configuration; for the pod network, in the CNI plugin"},
	},
	{fault.Registry, ""}: {
		{On: fault.FaultyNode, Text: "See what the runtime gets from {subject}", Command: "{log runtime}"},
		{Text: "Repair the registry, or the proxy or firewall in front of it. If it works, check its pull limit, and the credentials and mirrors in machine.registries"},
	},
	{fault.Resolver, ""}: {
		{On: fault.FaultyNode, Text: "See which name servers the node asks", Command: talosctl + "get resolvers"},
		{On: fault.FaultyNode, Does: fault.Fix, Text: "Repair the name servers and the network to them, or set others in machine.network.nameservers", Command: talosEdit},
	},
}

var talosEtcdStatus = fault.Step{
	On:      fault.EachEtcdNode,
	Text:    "See whether the member is healthy",
	Command: "talosctl -n ADDRESS etcd status",
	Unless:  fault.OnlyEtcdMember,
}

var talosInspectEtcd = []fault.Step{
	{On: fault.FaultyNode, Text: "Read the log of etcd", Command: "{log etcd}"},
	talosEtcdStatus,
}

var talosRestartEtcd = []fault.Step{
	{On: fault.FaultyNode, Text: "Restart only this etcd member", Command: "{restart etcd}"},
	talosEtcdStatus,
}

var talosFreeSpace = []fault.Step{
	{On: fault.FaultyNode, Text: "See which directories are large", Command: talosctl + "usage --humanize --depth 3 --threshold 100000000 {subject}"},
	{Text: "Delete the pod that has written the files, clean up its volume, or enlarge the disk"},
}

var talosForward = []fault.Step{
	{On: fault.FaultyNode, Does: fault.Fix, Text: "In machine.sysctls, set what the message names to 1", Command: talosEdit},
}
