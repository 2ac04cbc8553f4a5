package diagnosis_test

import (
	"strings"
	"testing"
)

func TestLostPacketsExplainNoAnswer(t *testing.T) {
	expectOutlines(t, map[string]outlined{
		"refused on loopback": {`
			0s n2 warning link eth3
			5m n2 critical etcd 127.0.0.1:2379 form=not-running`,
			"etcd n2, link n2"},
		"no answer on loopback": {`
			0s n2 warning link eth3
			5m n2 critical etcd 127.0.0.1:2379 form=hangs`,
			"etcd n2, link n2"},
		"no answer over the link": {`
			0s n2 warning link eth3
			5m n2 critical etcd 10.0.0.2:2379 form=hangs`,
			"link n2 (etcd n2)"},
		"a member needs the others to read a key": {`
			0s n2 warning link eth3
			5m n2 critical etcd 127.0.0.1:2379`,
			"link n2 (etcd n2)"},
		"a proxy on loopback needs the link": {`
			0s n2 warning link eth3
			5m n2 critical apiserver 127.0.0.1:6443 form=hangs`,
			"link n2 (apiserver n2)"},
		"a certificate has arrived": {`
			0s n2 warning mtu n3
			5m n2 critical apiserver n3:6443 form=untrusted`,
			"apiserver n2, mtu n2"},
		"no guess either": {`
			0s n2 critical link eth3
			5m n2 critical kubelet healthz form=not-running`,
			"link n2, kubelet n2"},
		"another node with the same address refuses": {`
			0s n1 critical host-network n2 form=same-address breaks=host-network
			5m n1 critical apiserver n2:6443 form=not-running`,
			"host-network n1 (apiserver n1)"},
	})
}

func TestCertificateExplainsWhatUsesIt(t *testing.T) {
	expectOutlines(t, map[string]outlined{
		"the scheduler, and not etcd": {`
			0s n1 critical certificates /etc/kubernetes/scheduler.conf
			1m n1 critical scheduler healthz
			2m n1 critical etcd member`,
			"certificates n1 (scheduler n1), etcd n1"},
		"etcd, also hours later": {`
			-3h n1 critical certificates /etc/kubernetes/pki/etcd/peer.crt
			1m  n1 warning etcd-quorum members`,
			"certificates n1 (etcd-quorum n1)"},
		"anybody may use a CA": {`
			0s n1 critical certificates /etc/kubernetes/pki/ca.crt
			1m n1 critical scheduler healthz`,
			"certificates n1 (scheduler n1)"},
	})
}

func TestWhatAlsoFailsWithoutTheSuspect(t *testing.T) {
	expectOutlines(t, map[string]outlined{
		"both replicas crash": {`
			0s n2    warning link eth3
			5m n2,n3 critical pods kube-system/coredns form=crashes breaks=dns`,
			"pods n2 n3, link n2"},
		"two runtimes hang": {`
			0s n2    warning device sdb
			5m n2,n3 critical cri socket form=hangs`,
			"cri n2 n3, device n2"},
		"the other runtime has stopped instead": {`
			0s n2 warning device sdb
			5m n2 critical cri socket form=hangs
			5m n3 critical cri socket form=not-running`,
			"device n2 (cri n2), cri n3"},
		"both nodes have the warning": {`
			0s n2,n3 warning device sdb
			5m n2,n3 critical cri socket form=hangs`,
			"device n2 n3 (cri n2 n3)"},
		"the check has seen what it breaks": {`
			0s n2    warning out-of-memory kubelet breaks=kubelet
			5m n2,n3 critical kubelet healthz form=not-running`,
			"out-of-memory n2 (kubelet n2), kubelet n3"},
		"one link disturbs two members of etcd": {`
			0s n2    warning link eth0
			5m n2,n3 critical etcd member`,
			"link n2 (etcd n2), etcd n3"},
	})
}

func TestWarningBehindWhatWorks(t *testing.T) {
	expectOutlines(t, map[string]outlined{
		"two networks between them work": {`
			0s n2 warning link eth3
			5m n2 critical service 10.96.0.1:443`,
			"service n2, link n2"},
		"the same warning on many nodes": {`
			0s n1,n2,n3 warning link neighbours
			5m n2       critical service 10.96.0.1:443`,
			"link n1 n2 n3 (service n2)"},
		"two nodes have one address": {`
			0s n1 warning host-network n2 form=same-address breaks=host-network
			5s n1 critical service 10.96.0.1:443`,
			"host-network n1 (service n1)"},
		"a table is full": {`
			0s n2 warning link conntrack exhausted
			5m n2 critical service 10.96.0.1:443`,
			"link n2 (service n2)"},
	})
}

func TestOtherNodesDoNotStopALocalProgram(t *testing.T) {
	expectOutlines(t, map[string]outlined{
		"a disk elsewhere": {`
			0s n1 critical etcd-disk /var/lib/etcd
			1m n2 critical cri socket`,
			"etcd-disk n1, cri n2"},
		"a disk of the same node": {`
			0s n2 critical etcd-disk /var/lib/etcd
			1m n2 critical cri socket`,
			"etcd-disk n2 (cri n2)"},
	})
}

func TestGuessSaysSo(t *testing.T) {
	for lines, isGuess := range map[string]bool{
		"0s n2 warning link eth0\n 5m n2 critical host-network n3":                                  false,
		"0s n2 warning link eth0\n 5m n2 critical etcd member":                                      true,
		"0s n2 critical link eth0\n 5m n2 critical etcd member":                                     false,
		"0s n2 critical full-disk /var breaks=cri\n 5m n2 critical cri socket blames=full-disk":     false,
		"0s n2 critical full-disk /srv breaks=nothing\n 5m n2 critical cri socket blames=full-disk": true,
	} {
		s := parseExample(t, lines)
		prepared.Fresh().Diagnose(s)
		if len(s.Causes) != 1 || strings.Contains(s.Causes[0].Why, "probably") != isGuess {
			t.Errorf("%s\ngot %q: %s", lines, tree(s), s.Causes[0].Why)
		}
	}
}

func TestSameThing(t *testing.T) {
	expectOutlines(t, map[string]outlined{
		"the check of the program has not noticed it": {`
			0s n1 critical system units form=failed-service breaks=kubelet unit=kubelet.service
			1m n1 critical lease node`,
			"system n1 (lease n1)"},
		"the check of the program only warns": {`
			0s n1 warning kubelet healthz
			1m n1 critical system units form=failed-service breaks=kubelet unit=kubelet.service`,
			"system n1 (kubelet n1)"},
		"the check of the webhook notices it much later": {`
			0s  n1 critical smoke admit form=webhook webhook=policy
			10m n2 critical admission policy`,
			"admission n2 (smoke n1)"},
		"the check on another node": {`
			0s n2 critical kubelet healthz form=not-running
			0s n1 critical system units form=failed-service breaks=kubelet unit=kubelet.service`,
			"system n1, kubelet n2"},
		"the node asks another API server": {`
			0s n1 critical apiserver n2:6443
			0s n1 critical system units form=failed-service breaks=apiserver unit=kube-apiserver.service`,
			"system n1 (apiserver n1)"},
	})
}
