package diagnosis_test

import "testing"

// Each case of this file holds one condition of a rule that the example in rules_test.go does not need.

func TestDetailsOfLeads(t *testing.T) {
	expectOutlines(t, map[string]outlined{
		"one program has to stop at one time": {`
			-1h n1 critical cri socket form=no-pod-image
			0s n1 k3s
			0s n1 critical kubelet healthz`,
			"cri n1 (kubelet n1)"},
		"a slow part of one program follows from nothing": {`
			0s n1 k3s
			0s n1 warning cri socket
			0s n1 critical kubelet healthz`,
			"kubelet n1, ? cri n1"},
		"a slow main part stops no other part": {`
			0s n1 k3s
			0s n1 critical cri socket
			0s n1 warning kubelet healthz`,
			"cri n1 (kubelet n1)"},
		"a blame is for the node that it names": {`
			0s n3 critical etcd-quorum member blames=etcd@n1
			1m n3 warning device sdb`,
			"etcd-quorum n3, device n3"},
		"a blame without a node is for any node that is used": {`
			-1h n2 critical etcd member blames=etcd-disk
			10s n2 critical etcd-disk /var/lib/etcd breaks=etcd
			5m n3 critical apiserver n3:6443 blames=etcd`,
			"etcd n2 (apiserver n3), etcd-disk n2"},
		"a blamed pod has to fail first": {`
			1m n1 critical pods kube-system/shipper
			1m n1 critical dns 10.96.0.10:53 blames=pods@dns`,
			"dns n1 (pods n1)"},
		"a blamed pod that is fine leads to nothing else": {`
			0s n2 warning etcd member
			1m n1,n2 critical dns 10.96.0.10:53 blames=pods@dns`,
			"dns n1 n2, ? etcd n2"},
		"a blamed pod may not say what it breaks": {`
			-1h n1 critical pods kube-system/shipper
			0s n1 critical dns 10.96.0.10:53 blames=pods@dns`,
			"pods n1 (dns n1)"},
		"a blame is for the same cluster of etcd": {`
			1m n2 critical etcd member purpose=events
			5m n1 critical etcd-quorum member blames=etcd@n2`,
			"etcd n2, etcd-quorum n1"},
		"what many nodes report is not looked for on each": {`
			0s n1 critical etcd member form=not-running
			1m n3 warning elections members
			5m n2,n3,n4 warning dns 10.96.0.10:53`,
			"etcd n1 (dns n2 n3 n4) (elections n3)"},
		"a network between members explains both": {`
			0s n1,n2 critical etcd member purpose=events
			0s n1 critical host-network n2`,
			"host-network n1 (etcd n1 n2)"},
		"a later complaint between members explains no election": {`
			0s n1 warning elections members
			10s n3 warning etcd-quorum members blames=etcd@n1`,
			"? elections n1, ? etcd-quorum n3"},
		"only a check without a result waits for a node": {`
			5m n2 away
			5m n3 warning mtu n2`,
			"mtu n3"},
		"the address of DNS is no balancer of the control plane": {`
			0s n1 critical apiserver n1:6443
			1m n2 critical dns 10.96.0.10:53`,
			"apiserver n1, dns n2"},
	})
}

func TestDetailsOfVetoes(t *testing.T) {
	expectOutlines(t, map[string]outlined{
		"one disk does not explain three members": {`
			0s n2 critical disk /data
			1m n2,n3,n4 warning etcd member`,
			"disk n2, ? etcd n2 n3 n4"},
		"a link does not explain a name server that fails for others, too": {`
			0s n1 warning link eth0
			5m n1,n2 critical resolver 10.0.0.53:53`,
			"resolver n1 n2, link n1"},
		"a slow disk of etcd reaches all API servers": {`
			0s n1 warning etcd-disk /var/lib/etcd breaks=etcd
			1m n1,n2 warning apiserver balancer:6443`,
			"etcd-disk n1 (apiserver n1 n2)"},
		"a slow Service does not explain a webhook that fails elsewhere, too": {`
			0s n1 warning service kube-proxy
			5m n1,n2 critical admission policy`,
			"admission n1 n2, ? service n1"},
		"a hung task does not explain both replicas": {`
			-1h n1 warning kernel jbd2 breaks=kubelet
			1m n1,n2 critical pods kube-system/coredns breaks=dns`,
			"pods n1 n2, kernel n1"},
		"no link explains a certificate of a balancer": {`
			1m n1,n2,n3 critical link eth0
			5m n1,n2,n3 critical apiserver balancer:6443 form=untrusted blames=certificates`,
			"link n1 n2 n3, apiserver n1 n2 n3"},
		"a pod follows from another that breaks what it needs": {`
			0s n1 critical pods kube-system/cilium form=crashes breaks=overlay
			1m n1 critical pods kube-system/coredns form=crashes breaks=dns`,
			"pods n1 (pods n1)"},
		"only pods have to precede the first sign": {`
			10s n1 critical apiserver balancer:6443 form=hangs
			5m n1 critical etcd member form=hangs
			20m n1 critical apiserver n1:6443`,
			"etcd n1 (apiserver n1), apiserver n1"},
		"the first sign is one of the same pod": {`
			0s n1 critical pods kube-system/metrics-server breaks=nothing
			5m n1,n2 critical pods kube-system/kube-proxy form=crashes breaks=service
			20m n1 critical pods kube-system/coredns form=crashes breaks=dns`,
			"pods n1 n2 (pods n1), ? pods n1"},
		"a missing agent explains no etcd that is seen from elsewhere": {`
			0s n2 down
			0s n1 unknown host-network n2 blames=agent@n2
			1m n1 critical apiserver n2:6443`,
			"apiserver n1, agent n2"},
		"a missing agent explains its probes": {`
			0s n2 down
			0s n1 unknown host-network n2 blames=agent@n2
			1m n3 warning host-network n2`,
			"agent n2 (host-network n2)"},
		"what a suspect breaks is on the way": {`
			0s n1 critical link conntrack breaks=host-network
			1m n1 critical overlay plugin`,
			"link n1 (overlay n1)"},
		"a network does not stall a program": {`
			0s n1 warning host-network n3
			0s n1 critical kubelet healthz form=hangs`,
			"kubelet n1, host-network n1"},
		"one faulty node is not everywhere": {`
			0s n2,n3,n4 warning mtu n1
			1m n1 critical pods kube-system/kube-proxy form=crashes breaks=service`,
			"pods n1, mtu n1"},
		"a warning everywhere explains a pod": {`
			0s n2 critical pods kube-system/coredns form=crashes breaks=dns
			0s n2,n3,n4 warning out-of-memory java`,
			"out-of-memory n2 n3 n4 (pods n2)"},
		"a warning everywhere explains a custom check": {`
			0s n1,n2,n3 warning resolver 10.0.0.53:53
			1m n1 critical custom backup`,
			"resolver n1 n2 n3 (custom n1)"},
		"a warning everywhere explains nothing on another node": {`
			0s n2,n3,n4 warning etcd member
			10s n1 critical scheduling pods`,
			"scheduling n1, ? etcd n2 n3 n4"},
		"a warning on one node is not everywhere": {`
			1m n1 warning link eth0
			5m n1 critical admission policy`,
			"admission n1, link n1"},
		"a warning everywhere explains no runtime": {`
			0s n1 critical cri socket form=hangs
			0s n1,n2,n3 warning link eth0`,
			"cri n1, link n1 n2 n3"},
		"no guess explains a reason": {`
			0s n3 critical certificates ca.crt
			0s n3 critical lease node form=deleted`,
			"certificates n3, lease n3"},
		"a blamed disk leaves other warnings": {`
			1m n1 warning apiserver n1:6443
			1m n1 critical lease node blames=full-disk`,
			"apiserver n1 (lease n1)"},
		"a blamed disk leaves a broken network": {`
			0s n1 critical lease node blames=full-disk
			1m n1 critical host-network n3`,
			"host-network n1 (lease n1)"},
		"two silent nodes of nine are not many": {`
			0s n1,n2 down
			1m n3 critical etcd member form=hangs`,
			"silent n1 n2, etcd n3"},
		"a missing leader is no broken connection": {`
			-1h n2 critical etcd-quorum member blames=etcd@n3
			20m n1,n2,n3 critical etcd member form=hangs`,
			"etcd n1 n2 n3, etcd-quorum n2"},
		"a connection to a healthy member is not between members": {`
			0s n1 warning etcd-quorum members blames=etcd@n3
			1m n1 critical etcd member form=hangs`,
			"etcd n1 (etcd-quorum n1)"},
		"a connection from a node without a member is not either": {`
			0s n2 warning mtu n3
			5m n3 critical etcd member`,
			"etcd n3, mtu n2"},
		"the pod network is not between members": {`
			-1h n2 critical overlay n3 form=firewall
			0s n1,n2,n3 critical etcd member blames=etcd-disk`,
			"etcd n1 n2 n3, overlay n2"},
		"a node that went silent later explains nothing": {`
			0s n1 unknown host-network n3
			1m n3 down`,
			"silent n3, ? host-network n1"},
		"a check without a result has no time": {`
			10s n3 unknown host-network n1 blames=agent@n1
			1m n1 down`,
			"agent n1"},
		"the lowest level may be noticed later": {`
			0s n1 unknown mtu n3
			1m n3 critical clock peers`,
			"clock n3"},
	})
}

func TestDetailsOfRevisions(t *testing.T) {
	expectOutlines(t, map[string]outlined{
		"only an obstacle explains a server": {`
			0s n1 critical dns 10.244.0.2:53 blames=any@n2
			1m n2 critical dns 10.96.0.10:53 blames=pods@dns`,
			"dns n1 n2"},
		"a shared address has one cause": {`
			0s n1 warning mtu n2
			5m n1,n2 warning dns 10.96.0.10:53`,
			"mtu n1 (dns n1 n2)"},
		"a majority is more than half": {`
			0s n2,n3,n4 critical pods kube-system/kube-proxy form=crashes breaks=service
			1m n1,n2,n3 critical pods kube-system/metrics-server breaks=nothing
			1m n1,n2 warning pods kube-system/kube-apiserver form=crashes breaks=apiserver`,
			"pods n2 n3 n4 (pods n2 n3) (pods n2), ? pods n1, ? pods n1"},
		"a reason adopts no cause": {`
			0s n1,n2,n3 critical kubelet healthz form=hangs
			0s n2,n3,n4 critical lease node form=deleted
			10s n1 critical lease node blames=full-disk`,
			"kubelet n1 n2 n3 (lease n1 n2 n3), lease n4"},
		"a later cause is not adopted": {`
			0s n1,n2,n3 warning dns 10.96.0.10:53
			1m n1 warning apiserver n1:6443`,
			"apiserver n1 (dns n1), ? dns n2 n3"},
		"a harmless task is not joined": {`
			0s n1,n2,n3 warning kernel kworker breaks=nothing
			5m n1 warning kernel jbd2 breaks=kubelet`,
			"kernel n1, ? kernel n1 n2 n3"},
		"the form of a connection is no reason": {`
			1m n3 critical overlay plugin form=no-plugin
			5m n2 critical overlay n1 form=firewall`,
			"overlay n2 n3"},
		"the form of a balancer is no reason": {`
			0s n2 critical apiserver balancer:6443 form=hangs
			10s n1 critical apiserver balancer:6443 form=untrusted blames=certificates`,
			"apiserver n1 n2"},
		"no form is no reason": {`
			-1h n2 critical cri socket
			0s n3 critical cri socket form=hangs`,
			"cri n2 n3"},
		"a warning is no second reason": {`
			0s n1 critical cri socket form=not-running
			1m n2 warning cri socket form=hangs breaks=kubelet`,
			"cri n1 n2"},
		"a former cause that is harmless is over": {`
			0s n1 warning cri socket
			1m n1,n2 critical kubelet healthz followed=cri`,
			"? kubelet n1 n2, ? cri n1"},
		"a former cause that recovers is over": {`
			0s n1,n2 critical kubelet healthz followed=cri
			20m n2,n3,n4 critical cri socket followed=disk`,
			"? cri n2 n3 n4, ? kubelet n1 n2"},
	})
}

func TestDetailsOfVerdicts(t *testing.T) {
	expectOutlines(t, map[string]outlined{
		"the pod of a component that works is not needed": {`
			0s n3 down
			1m n1 critical pods kube-system/kube-scheduler form=crashes breaks=scheduler`,
			"silent n3, ? pods n1"},
		"a balancer is not the same as a unit": {`
			20m n1 critical apiserver balancer:6443 form=untrusted blames=certificates
			20m n1 critical system units form=failed-service breaks=apiserver unit=kube-apiserver.service`,
			"system n1 (apiserver n1)"},
		"a harmless result is not the same": {`
			-1h n1 warning scheduler healthz breaks=nothing
			0s n1 critical pods kube-system/kube-scheduler form=crashes breaks=scheduler`,
			"pods n1, ? scheduler n1"},
		"a warning says more than a pod": {`
			20m n1 critical pods kube-system/kube-scheduler form=crashes breaks=scheduler
			20m n1 warning scheduler healthz`,
			"scheduler n1 (pods n1)"},
		"a check without a result says less": {`
			0s n1 unknown scheduler healthz
			0s n1 critical pods kube-system/kube-scheduler form=crashes breaks=scheduler`,
			"pods n1, ? scheduler n1"},
		"a harmless problem did not begin first": {`
			-1h n1 critical certificates ca.crt breaks=nothing blames=clock
			1m n1 critical admission policy
			5m n2 critical scheduling pods`,
			"admission n1, scheduling n2, certificates n1"},
		"a disk without a result needs no action": {`
			-1h n2 unknown full-disk /data`,
			"? full-disk n2"},
		"one node is not widespread": {`
			1m n1 warning dns 10.96.0.10:53`,
			"? dns n1"},
	})
}
