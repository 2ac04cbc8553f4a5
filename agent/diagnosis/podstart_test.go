package diagnosis_test

import "testing"

func TestPodsThatDoNotStart(t *testing.T) {
	expectOutlines(t, map[string]outlined{
		"an old manifest": {`
			0s  n1 critical scheduler healthz form=not-running
			30s n1 critical pods kube-system/kube-scheduler-n1 form=never-ran breaks=scheduler`,
			"pods n1 (scheduler n1)"},
		"an old manifest of an API server": {`
			0s  n1 critical apiserver n1:6443 form=not-running
			30s n1 critical pods kube-system/kube-apiserver-n1 form=never-ran breaks=apiserver`,
			"pods n1 (apiserver n1)"},
		"the test container fails later": {`
			0s  n1 critical pod-start new form=no-sandbox breaks=smoke
			20s n1 critical cri socket form=cgroup-driver`,
			"cri n1 (pod-start n1)"},
		"a stopped kubelet": {`
			0s n1 critical kubelet healthz form=not-running
			1m n1 critical pod-start new form=ignored breaks=smoke`,
			"kubelet n1 (pod-start n1)"},
		"etcd fails": {`
			0s n1 critical etcd member
			1m n2 critical pod-start new form=ignored breaks=smoke`,
			"etcd n1 (pod-start n2)"},
		"etcd does not explain a missing plugin": {`
			0s n1 critical etcd member
			1m n2 critical pod-start new form=no-network breaks=smoke rules-out=apiserver`,
			"etcd n1, pod-start n2"},
		"the plugin crashes": {`
			0s n1 critical pods kube-system/cilium form=crashes breaks=overlay
			1m n1 critical pod-start new form=no-network breaks=smoke`,
			"pods n1 (pod-start n1)"},
		"a registry explains only its pods": {`
			0s  n1    critical pods kube-system/coredns form=never-ran breaks=dns blames=registry@n1
			30s n1,n2 critical registry images.example breaks=registry
			1m  n2    critical kubelet healthz`,
			"registry n1 n2 (pods n1), kubelet n2"},
	})
}
