package advice

import "github.com/grapevine-mesh/grapevine/internal/fault"

// place is where a command is typed.
type place int

const (
	anywhere   place = iota // the text says where
	onNode                  // the node that has the fault
	onOneNode               // one of the nodes that have the fault, because the command acts on the whole cluster
	onServer                // a node of the control plane
	kubectl                 // where kubectl works
	onNeighbor              // another node than the one that has the fault
)

// step is one thing to do. Texts and commands may have {node}, {address}, {peer}, {subject}, {host},
// {namespace} and {name}; commands also the words of an installation, such as {restart kubelet}.
type step struct {
	place         place
	text, command string
}

// remedy is what to do about a fault when it is the cause.
type remedy struct {
	title  string                // one sentence without numbers
	titles map[fault.Form]string // of forms for which the title is wrong
	steps  []step                // of all forms that have none of their own
	forms  map[fault.Form][]step
	avoid  string
}

var remedies = map[fault.Name]remedy{
	fault.Hardware: {title: "Hardware reports errors", steps: []step{
		{onNode, "See what the kernel reports", "dmesg -T | grep -iE 'hardware error|edac|memory failure|xid' | tail"},
		{kubectl, "Move its pods away, then test or replace the part", "kubectl drain {node} --ignore-daemonsets --delete-emptydir-data"},
	}},
	fault.Device: {title: "A disk reports errors", steps: []step{
		{onNode, "See what the kernel reports", "dmesg -T | grep -iE 'i/o error|medium error|remounting' | tail"},
		{onNode, "See whether the disk is healthy, and replace it if not. Virtual disks do not tell", "smartctl -a /dev/{subject}"},
	}},
	fault.OutOfMemory: {title: "Processes were killed because memory was short", steps: []step{
		{onNode, "See what uses most memory", "systemd-cgtop -m -n 1"},
		{kubectl, "It shows the UID of a pod. Find its name", "kubectl get pods -A -o custom-columns=UID:.metadata.uid,POD:.metadata.name"},
		{anywhere, "Raise the memory limit of that pod, or undo its last change", ""},
	}},
	fault.Kernel: {title: "Processes hang in the kernel", steps: []step{
		{onNode, "See what they wait for", "dmesg -T | grep -A 20 'blocked for more than' | tail -50"},
		{onNode, "See which processes hang now. If it is a network file system, repair its server; if it is a disk, replace it", "ps -eo pid,stat,wchan:30,comm | awk '$2 ~ /^D/'"},
	}},
	fault.Link: {
		title: "A network link is unhealthy",
		steps: []step{
			{onNode, "Look at the link, then at its cable and the port at the other end", "ip -s link; dmesg -T | grep -i link | tail"},
		},
		forms: map[fault.Form][]step{
			fault.TableFull: {
				{onNode, "Double the limit of the connection tracking table", "sysctl -w net.netfilter.nf_conntrack_max=$((2 * $(sysctl -n net.netfilter.nf_conntrack_max)))"},
				{onNode, "See who has so many connections", "conntrack -L 2>/dev/null | grep -o 'src=[^ ]*' | sort | uniq -c | sort -n | tail"},
			},
		},
	},
	fault.Split: {title: "The network is partitioned", steps: []step{
		{anywhere, "Log in to a node of the other side and ask there", "grapevine status"},
		{anywhere, "It answers? Then find where packets stop between the two sides", "tracepath -n ADDRESS"},
		{anywhere, "You cannot log in? Look at power and switches: they may be down", ""},
	}, avoid: "Do not change anything on the side that has less than half of the etcd members: it cannot write."},
	fault.EtcdDisk: {title: "The disk below etcd is slow or fails", steps: []step{
		{onNode, "See what else writes to the disk, and stop it. If nothing does, the disk is failing, or too slow for etcd", "pidstat -d 5 1"},
		{onNode, "Is the etcd leader there? Find the ID of another member", "{etcdctl} endpoint status --cluster -w table"},
		{onNode, "Make that member the leader", "{etcdctl} move-leader ID"},
	}, avoid: "Do not restart another etcd member now: etcd needs more than half of them."},
	fault.Disk: {
		title:  "A disk is slow or fails",
		titles: map[fault.Form]string{fault.NetworkFiles: "A network file system does not respond"},
		steps: []step{
			{onNode, "Look for errors of the disk", "dmesg -T | grep -iE 'i/o error|medium error|remounting' | tail"},
			{onNode, "None? See what writes to the disk, and stop it", "pidstat -d 5 1"},
		},
		forms: map[fault.Form][]step{
			fault.NetworkFiles: {
				{onNode, "See which server it is. The source of a FUSE file system may be a program on the node instead", "findmnt -lo SOURCE,FSTYPE,TARGET | grep -E ' (nfs|cifs|smb|ceph|fuse)'"},
				{onNode, "See whether the server answers: on port 2049 for NFS, 445 for SMB", "nc -vz -w 3 ADDRESS 2049"},
				{anywhere, "It does not? Start it, or repair the network to it. Then what waits for its files continues by itself", ""},
				{onNode, "It will not come back, or the handle is stale? As the last resort, unmount it. Programs that use its files fail then", "umount -l MOUNTPOINT"},
			},
		},
	},
	fault.FullDisk: {
		title: "A file system is full",
		steps: []step{
			{onNode, "See which directories are large", "du -xh --max-depth=3 {subject} | sort -h | tail"},
			{onNode, "Is it the journal? Make it smaller", "journalctl --vacuum-size=200M"},
			{onNode, "Is it one log file that a program still writes? Empty it, do not delete it", "truncate -s 0 FILE"},
		},
		forms: map[fault.Form][]step{
			fault.EtcdData: {
				{onNode, "Find large files that are not part of the database, such as backups, and move them away", "find {subject} -xdev -type f -size +20M -not -path '*/member/*' -exec ls -lh {} +"},
				{onNode, "Has etcd stopped? Start it", "{start etcd}"},
			},
			fault.NoInodes: {
				{onNode, "There is space, but there are too many files. See which directories have them", "du -x --inodes --max-depth=3 {subject} | sort -n | tail"},
				{onNode, "Delete the files that are no longer needed", "find DIRECTORY -xdev -type f -delete"},
			},
		},
		avoid: "Do not delete anything in the data directory of etcd, and do not remove images by hand: the kubelet removes those that no container uses.",
	},
	fault.System: {
		title: "System resources are short, or services have failed",
		steps: []step{
			{onNode, "See what is short, and what has failed", "head /proc/pressure/*; systemctl --no-pager --state=failed,auto-restart"},
		},
		forms: map[fault.Form][]step{
			fault.Forwarding: {
				{onNode, "Let the kernel forward packets between pods", "sysctl -w net.ipv4.ip_forward=1"},
				{onNode, "Keep it after a restart", "echo net.ipv4.ip_forward=1 >/etc/sysctl.d/99-forward.conf"},
			},
			fault.FailedService: {
				{onNode, "See which services have failed", "systemctl --no-pager --state=failed,auto-restart"},
				{onNode, "Read why, and repair that", "journalctl --no-pager -u UNIT -n 30"},
				{onNode, "Start the service", "systemctl reset-failed UNIT; systemctl restart UNIT"},
			},
		},
	},
	fault.Silent: {title: "The node is down, cut off or restarting", steps: []step{
		{anywhere, "Look at {node} from outside: its console, its power, its hypervisor or cloud", ""},
		{onNode, "It runs? Then look at its network, on its console", "ip -s link; ip route"},
		{onNode, "Has it restarted? See what it logged before, the newest first", `journalctl --no-pager -r -n 50 --until "$(uptime -s)"`},
	}, avoid: "If {node} has an etcd member, do not touch any other control plane node until it is back."},
	fault.Agent: {title: "The Grapevine agent does not run, or hangs", steps: []step{
		{onNode, "Start it", "systemctl restart grapevine"},
		{onNode, "It stops again? Read why", "journalctl --no-pager -u grapevine -n 50"},
		{anywhere, "You cannot log in? Then the whole node hangs. Look at {node} from outside: its console, its hypervisor or cloud", ""},
	}, forms: map[fault.Form][]step{
		fault.InPod: {
			{kubectl, "See the state of its pod", "kubectl get pods -A -o wide -l app.kubernetes.io/name=grapevine --field-selector spec.nodeName={node}"},
			{kubectl, "Replace it. NAMESPACE is in the first column", "kubectl -n NAMESPACE delete pod --wait=false -l app.kubernetes.io/name=grapevine --field-selector spec.nodeName={node}"},
			{anywhere, "No new pod starts? Then the whole node may hang. Look at {node} from outside: its console, its hypervisor or cloud", ""},
		},
	}},
	fault.HostNetwork: {title: "The node network loses packets", steps: []step{
		{onNode, "Look for errors of the network links", "ip -s link; dmesg -T | grep -i link | tail"},
		{onNode, "None? Look for a firewall rule that drops packets", "nft list ruleset | grep -iE 'drop|reject'"},
	}, forms: map[fault.Form][]step{
		fault.SameAddress: {
			{anywhere, "Two nodes have the same address: give one of them another. Until then, both are reached only now and then", ""},
			{onNode, "See where this one has it from: its own configuration, or DHCP", "ip -4 -o address; ip -6 -o address show scope global"},
		},
	}},
	fault.Mesh: {title: "An agent is not connected to all others", steps: []step{
		{anywhere, "Check --mesh.join of the agent on {node}: it has to name another node", ""},
		{onNode, "Look for a firewall rule on TCP 7997, and on TCP and UDP 7996", "nft list ruleset | grep -E '799[67]'"},
	}, forms: map[fault.Form][]step{
		fault.SameName: {
			{anywhere, "Give one of the two agents another name with --node.name, and restart it. Packages have the flags in /etc/default/grapevine", "systemctl restart grapevine"},
		},
		fault.WrongAddress: {
			{anywhere, "Set --mesh.advertise of the agent on {node} to the address at which other nodes reach it. Packages have the flags in /etc/default/grapevine", ""},
			{onNode, "Restart the agent", "systemctl restart grapevine"},
		},
		fault.OtherKey: {
			{anywhere, "Copy the file of --mesh.key-file from a node that works to {node}. The agent reads it again by itself", ""},
			{anywhere, "It is the same? Then --mesh.cluster of the agents differs", ""},
		},
		fault.InvalidKeys: {
			{anywhere, "Correct the file that is named above. The agent on {node} reads it again by itself, but would not start with it now", ""},
		},
	}},
	fault.Clock: {title: "The clock is off", steps: []step{
		{onNode, "See whether a time service runs and is synchronized. If there is none, install one", "timedatectl"},
		{onNode, "It runs? See its servers, and set the clock at once", "chronyc sources; chronyc makestep"},
	}},
	fault.Certificates: {
		title: "A certificate has expired, or will soon",
		steps: []step{
			{onNode, "Renew the certificates", "{renew certificates}"},
			{onNode, "Restart what uses them, one node after the other", "{restart control plane}"},
			{onNode, "Your own copy has expired, too. Replace it", "{copy kubeconfig}"},
		},
		forms: map[fault.Form][]step{
			fault.Authority: {
				{onServer, "Give the certificate authority a new date. Its key stays the same", "{renew CA}"},
				{onServer, "Renew the certificates that it has signed, and restart what uses them", "{renew certificates}; {restart control plane}"},
				{onNode, "Copy the new ca.crt to the same place on each node. Then make the kubelet trust it", "{trust CA}"},
			},
			fault.KubeletClient: {
				{onServer, "Make a new certificate", "{new kubelet certificate}"},
				{anywhere, "Copy the file kubelet-client-current.pem to /var/lib/kubelet/pki/ on {node}", ""},
				{onNode, "Restart the kubelet. Pods keep running", "{restart kubelet}"},
			},
			fault.KubeletServer: {
				{kubectl, "Look for the request of the kubelet for a new one", "kubectl get csr"},
				{kubectl, "Approve it", "kubectl certificate approve NAME"},
			},
		},
	},
	fault.Etcd: {
		title: "An etcd member is unhealthy",
		steps: []step{
			{onNode, "Read its log", "{log etcd}"},
			{onNode, "See how the other members are", "{etcdctl} endpoint health --cluster"},
		},
		forms: map[fault.Form][]step{
			fault.NotRunning: etcdDoesNotRun,
			fault.Hangs:      etcdHangs,
			fault.Defragments: {
				{anywhere, "Wait a minute: it is being defragmented. Do not restart it", ""},
			},
			fault.QuotaUsed: {
				{onOneNode, "Remove old versions of objects", "{etcdctl} compaction $({etcdctl} endpoint status -w fields | awk '/Revision/ {print $3; exit}')"},
				{onOneNode, "Make the database smaller. Each member stops for a moment", "{etcdctl} defrag --cluster --command-timeout=5m"},
				{onOneNode, "Allow writes again", "{etcdctl} alarm disarm"},
			},
		},
		avoid: "Do not restart a member that still answers: etcd needs more than half of them.",
	},
	fault.LostQuorum: {
		title: "etcd has lost its quorum",
		steps: etcdDoesNotRun,
		forms: map[fault.Form][]step{fault.Hangs: etcdHangs},
		avoid: "Do not stop a member that responds, and remove none: each has the data.",
	},
	fault.EtcdQuorum: {title: "The members of etcd do not reach each other", steps: []step{
		{onNode, "See which members it knows", "{etcdctl} member list -w table"},
		{anywhere, "Read the log of each member that does not answer", "{log etcd}"},
		{onNode, "All answer? Then look for a firewall on TCP 2380 between them", "nft list ruleset | grep -iE 'drop|reject|2380'"},
	}, avoid: "Do not remove a member: that needs a quorum."},
	fault.Elections: {title: "etcd often changes its leader", steps: []step{
		{onServer, "Check the disk of each member, the leader's first", "iostat -xy 1 5"},
		{onServer, "They are fast? Check the network between the members for lost packets", "ping -c 50 -i 0.2 ADDRESS"},
	}, avoid: "Do not raise any timeouts before you know which of the two it is."},
	fault.APIServer: {
		title: "The API server is unhealthy",
		titles: map[fault.Form]string{
			fault.Balancer:   "The address of the API servers does not lead to them",
			fault.Unresolved: "The name of the API servers does not resolve",
		},
		steps: []step{
			{onNode, "Ask it which of its checks fails", "curl -m 10 -skG -d verbose https://{subject}/readyz"},
			{onNode, "Read its log", "{log kube-apiserver}"},
		},
		forms: apiServerForms(),
		avoid: "Do not restart an API server that still answers.",
	},
	fault.ControllerManager: {title: "The controller manager is unhealthy", steps: componentForms("kube-controller-manager")[fault.Hangs], forms: componentForms("kube-controller-manager")},
	fault.Scheduler:         {title: "The scheduler is unhealthy", steps: componentForms("kube-scheduler")[fault.Hangs], forms: componentForms("kube-scheduler")},
	fault.CRI: {title: "The container runtime is unhealthy", steps: []step{
		{onNode, "Restart it. Containers keep running", "{restart runtime}"},
		{onNode, "It stops or hangs again? Read why", "{log runtime}"},
	}, forms: map[fault.Form][]step{
		fault.NoPodImage: {
			{onNode, "The image that every pod needs is gone, perhaps because the disk was full. Pull it", "crictl pull IMAGE"},
			{onNeighbor, "No registry answers? Save the image of another node", "ctr -n k8s.io images export pause.tar IMAGE"},
			{onNode, "Copy this file to {node}, and load it", "ctr -n k8s.io images import pause.tar"},
		},
	}},
	fault.Docker: {title: "Docker is unhealthy", steps: []step{
		{onNode, "Restart it", "systemctl restart docker"},
		{onNode, "It stops or hangs again? Read why", "journalctl --no-pager -u docker -n 30"},
	}, avoid: "Without live-restore the restart ends its containers."},
	fault.Kubelet: {title: "The kubelet is unhealthy", steps: []step{
		{onNode, "Restart it. Pods keep running", "{restart kubelet}"},
		{onNode, "It stops again? Read why", "{log kubelet}"},
	}},
	fault.Lease: {title: "The node is not ready", steps: []step{
		{kubectl, "See what the API knows of {node}", "kubectl describe node {node}"},
		{onNode, "See what the kubelet logs", "{log kubelet}"},
	}, forms: map[fault.Form][]step{
		fault.Deleted: {
			{kubectl, "See whether the API lists {node}, perhaps by another name", "kubectl get nodes -o wide"},
			{onNode, "Not at all? Restart the kubelet: it registers the node again. Pods keep running", "{restart kubelet}"},
			{anywhere, "By another name? Set node_name of the check kubelet to that", ""},
		},
	}},
	fault.Pods: {
		title: "System pods do not run",
		steps: []step{
			{kubectl, "Read why", "kubectl -n {namespace} get events --field-selector involvedObject.name={name}"},
			{kubectl, "See what it has logged", "kubectl -n {namespace} logs {name} --tail=50"},
		},
		forms: map[fault.Form][]step{
			fault.NeverRan: {
				{kubectl, "Read why", "kubectl -n {namespace} get events --field-selector involvedObject.name={name}"},
				{onNode, "Is it the image? See what the registry answers", "crictl pull IMAGE"},
			},
			fault.Crashes: {
				{kubectl, "Read why", "kubectl -n {namespace} logs {name} --previous --tail=50"},
				{kubectl, "Is it the last change of its image? Undo it", "kubectl -n {namespace} rollout undo deployment/NAME"},
				{anywhere, "Is it its configuration? Correct the ConfigMap, and delete the pod", ""},
			},
		},
	},
	fault.Overlay: {
		title: "Pods do not reach pods on other nodes",
		steps: []step{
			{onNode, "See whether there is a route to the pods of each other node: through the tunnel, or by way of that node", "ip route"},
			{kubectl, "One is missing? Delete the pod of the network plugin on this node. It sets the routes again", "kubectl get pods -A -o wide --field-selector spec.nodeName={node}"},
			{onNode, "None is missing? See whether packets of the tunnel arrive. If not, look for a firewall", "timeout --preserve-status 10 tcpdump -ni any -Q in 'udp port 8472 or udp port 4789 or udp port 6081'"},
		},
		forms: map[fault.Form][]step{
			fault.NoPlugin: {
				{onNode, "See whether this directory is empty", "ls -l /etc/cni/net.d"},
				{kubectl, "It is? Delete the pod of the network plugin on {node}. It writes the file again", "kubectl get pods -A -o wide --field-selector spec.nodeName={node}"},
				{onNode, "The file is there, and the node still not ready? Restart the container runtime", "{restart runtime}"},
			},
		},
	},
	fault.MTU: {title: "Large packets get lost", steps: []step{
		{onNeighbor, "See which size arrives at {node}", "for s in 1472 1422 1372 1322 1222; do ping -M do -s $s -c 1 -W 1 {address} >/dev/null && echo \"MTU $((s+28)) works\" && break; done"},
		{anywhere, "Set this MTU on the network device that has a larger one; for the pod network, in the network plugin", ""},
	}},
	fault.Service: {title: "Services are not reachable", steps: []step{
		{onNode, "Restart kube-proxy on {node}. It writes its rules again", "{restart kube-proxy}"},
		{onNode, "See whether there are rules now", "iptables-save | grep -c KUBE-SVC"},
	}},
	fault.Resolver: {title: "The name servers of nodes do not answer", steps: []step{
		{onNode, "See which servers it asks. Repair them, or configure others", "cat /etc/resolv.conf"},
		{onNode, "Does a firewall drop the queries?", "nft list ruleset | grep 'dport 53'"},
	}},
	fault.DNS: {
		title: "Cluster DNS is unhealthy",
		steps: []step{
			{kubectl, "See whether its pods run", "kubectl -n kube-system get deployment,pods -o wide -l k8s-app=kube-dns"},
			{kubectl, "They run? See what they log", "kubectl -n kube-system logs -l k8s-app=kube-dns --prefix --tail=30"},
			{onNode, "Ask it", "dig @{host} kubernetes.default.svc.cluster.local +time=2 +tries=1"},
		},
		forms: map[fault.Form][]step{
			fault.NoEndpoints: {
				{kubectl, "See whether there are pods", "kubectl -n kube-system get deployment,pods -o wide -l k8s-app=kube-dns"},
				{kubectl, "0/0? Start two", "kubectl -n kube-system scale deployment -l k8s-app=kube-dns --replicas=2"},
				{kubectl, "They crash? Read why", "kubectl -n kube-system logs -l k8s-app=kube-dns --prefix --tail=30"},
			},
		},
	},
	fault.Smoke: {title: "New pods do not work", steps: []step{
		{anywhere, "Run the test again, and begin with the first step that fails", "grapevine smoke"},
	}, forms: map[fault.Form][]step{
		fault.Webhook: {
			{kubectl, "See which webhooks have to agree to changes. The message above names the one that does not answer", "kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations"},
			{kubectl, "Let the API server ignore it for now. Use the kind and name from the list", "kubectl patch validatingwebhookconfiguration NAME --type=json -p='[{\"op\":\"replace\",\"path\":\"/webhooks/0/failurePolicy\",\"value\":\"Ignore\"}]'"},
			{kubectl, "Repair its pods, and set failurePolicy to Fail again", "kubectl get pods -A -o wide"},
		},
	}},
	fault.Custom: {title: "A custom check fails", steps: []step{
		{onNode, "Run it once", "grapevine check custom --config.file=FILE"},
	}},
	fault.Textfile: {title: "A text file has no current metrics", steps: []step{
		{anywhere, "On {node}, look at the job that writes {subject}: its file is old, or has no valid metrics", ""},
	}},
}

var etcdDoesNotRun = []step{
	{onNode, "Start it", "{start etcd}"},
	{onNode, "Still down? Read why, repair that, and start it again", "{log etcd}"},
	{onNode, "No log? See whether etcd.yaml is there", "{etcd manifest}"},
}

var etcdHangs = []step{
	{onNode, "Restart this member only", "{restart etcd}"},
	{onNode, "It hangs again? Read why", "{log etcd}"},
	{onNode, "Wait until it has started. Then see how it and the other members are", "{etcdctl} endpoint health --cluster"},
}

// componentForms has the steps for a component of the control plane.
func componentForms(name string) map[fault.Form][]step {
	notRunning := []step{
		{onServer, "Start it", "{start " + name + "}"}, // until then, the kubelet may wait, and there is no new log
		{onServer, "Still down? Read why, repair that, and start it again", "{log " + name + "}"},
		{onServer, "No log? See whether its file is there. If not, get the settings of the cluster as the runbook says, and write it again: {new manifest " + name + "}", "{manifests}"},
	}
	wait := step{anywhere, "Wait a minute: it may be restarting", ""}
	return map[fault.Form][]step{
		fault.NotRunning: notRunning,
		fault.ShutsDown:  append([]step{wait}, notRunning...),
		fault.Hangs: {
			{onServer, "Restart it", "{restart " + name + "}"},
			{onServer, "It hangs again? Read why", "{log " + name + "}"},
		},
	}
}

// apiServerForms also has the steps for what leads to API servers: proxies on workers, and load balancers.
func apiServerForms() map[fault.Form][]step {
	forms := componentForms("kube-apiserver")
	forms[fault.Proxy] = []step{
		{onNode, "Restart what runs the proxy on this node. Pods keep running", "{restart API proxy}"},
		{onNode, "It stops again? Read why", "{log kubelet}"},
	}
	forms[fault.Balancer] = []step{
		{onNode, "The API servers run, but nodes do not reach them at this address. See which machine has it", "getent ahosts {host}"},
		{anywhere, "Start the load balancer on that machine, such as HAProxy or keepalived. It runs? Look for a firewall before it", ""},
		{kubectl, "Until then, use one of the API servers itself", "kubectl --server=https://{peer}:6443 get nodes"},
	}
	forms[fault.Unresolved] = []step{
		{onNode, "See which name servers it asks, and which names it knows itself", "cat /etc/resolv.conf /etc/hosts"},
		{anywhere, "Add {host} to those name servers again. Until then, add it to /etc/hosts on each node", ""},
	}
	return forms
}
