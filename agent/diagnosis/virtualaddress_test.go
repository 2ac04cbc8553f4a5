package diagnosis_test

import "testing"

func TestCausesOfLostAddresses(t *testing.T) {
	const (
		keepalived = " warning system units form=failed-service unit=keepalived.service breaks=api-address breaks=load-balancer\n"
		speaker    = " warning pods metallb-system/speaker-x7k2p form=crashes breaks=load-balancer\n"
		clients    = "0s n4,n5,n6 critical apiserver 10.0.0.100:6443 form=hangs\n"
		api        = "40s n9 critical api-address 10.0.0.100 blames=silent@n1\n"
		service    = "40s n9 critical load-balancer shop/web blames=silent@n1\n"
	)
	expectOutlines(t, map[string]outlined{
		"no program has failed":            {clients + api, "api-address n9 (apiserver n4 n5 n6)"},
		"keepalived has failed":            {"20s n1" + keepalived + clients + api, "system n1 (api-address n9 (apiserver n4 n5 n6))"},
		"beside a slow etcd":               {"20s n1" + keepalived + api + "1m n2 critical etcd member", "system n1 (api-address n9), etcd n2"},
		"beside a disk that fills up":      {"-5m n4 warning full-disk / breaks=cri\n5s n1" + keepalived + clients, "system n1 (apiserver n4 n5 n6), full-disk n4"},
		"the holder is down":               {"0s n1 down\n" + clients + api, "silent n1 (api-address n9 (apiserver n4 n5 n6))"},
		"a standby has failed":             {"0s n2" + keepalived, "system n2"},
		"and then an API server":           {"0s n2" + keepalived + "5m n1 critical apiserver n1:6443 form=not-running rules-out=api-address", "apiserver n1, system n2"},
		"the holder's speaker crashes":     {"70s n1" + speaker + service, "pods n1 (load-balancer n9)"},
		"the holder itself reports it":     {"0s n1" + speaker + "40s n1 critical load-balancer shop/web blames=silent@n1", "pods n1 (load-balancer n1)"},
		"another speaker crashes":          {"0s n2" + speaker + service, "load-balancer n9, ? pods n2"},
		"the last ingress controller does": {"0s n1 critical pods shop/edge form=crashes breaks=nothing", "pods n1"},
	})
}
