package health

import (
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"

	"github.com/grapevine-mesh/grapevine/internal/fault"
)

func TestLegacyForms(t *testing.T) {
	for _, test := range []struct {
		check, reason string
		want          fault.Form
	}{
		{"kubelet", "kubelet does not answer: connection refused", fault.NotRunning},
		{"kubelet", "kubelet does not answer: no answer within 2 s: no connection", fault.Hangs},
		{"apiserver", "the proxy for the API server at 127.0.0.1:6444 does not answer: connection refused", fault.Proxy},
		{"apiserver", "API server a:6443 does not answer: its certificate has expired on 2026-01-02 03:04 UTC", fault.Untrusted},
		{"etcd", "etcd member a has used 100 % of its database quota: the file has 2 GiB", fault.QuotaUsed},
		{"etcd", "etcd member a took 3 s to read a key; has used 85 % of its database quota: the file has 2 GiB", ""},
		{"cri", "the container runtime at /a is down: its socket does not exist", fault.NotRunning},
		{"cri", "the container runtime at /a cannot run a container: failed to start shim", fault.NoContainers},
		{"dns", "DNS server a:53 does not answer: connection refused; it is the DNS cache of this node", fault.LocalCache},
		{"host-network", "host network to b leads to another node: c has the address 10.0.0.2, too", fault.SameAddress},
		{"pods", "pod a/b crashes repeatedly: container c, 5 restarts", fault.Crashes},
		{"pods", "pod a/b cannot pull an image: container c, ErrImagePull", fault.NeverRan},
		{"custom", "registry does not answer: connection refused", ""},
	} {
		r := Result{Check: test.check, Status: Critical, Reason: test.reason}
		r.CompleteLegacy("cp-1", time.Now())
		if r.Form != test.want {
			t.Errorf("%s: the form is %q, want %q", test.reason, r.Form, test.want)
		}
	}
}

func TestCurrentResultsAreNotRead(t *testing.T) {
	want := Result{Check: "etcd", Status: Critical}
	want.Describe("etcd member a has used 100 % of its database quota", "the file has 2 GiB")
	got := want
	got.CompleteLegacy("cp-1", time.Now())
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// Another node may send any position.
func TestDetailsAtAnyPosition(t *testing.T) {
	const reason = "café is slow: 2 µs"
	for at := range len(reason) + 3 {
		var r Result
		r.SetReason(reason, at)
		if !strings.HasPrefix(reason, r.Summary) || !utf8.ValidString(r.Details) {
			t.Errorf("at %d: %q and %q", at, r.Summary, r.Details)
		}
	}
}

func TestLegacyProgramsMatchAsAWhole(t *testing.T) {
	killed := func(process string) Result {
		return Result{Check: "kernel", Fault: fault.OutOfMemory, Subject: process, Reason: process + " keeps being killed at its memory limit"}
	}
	crashing := func(pod string) Result {
		return Result{Check: "pods", Subject: "kube-system/" + pod, Reason: "pod kube-system/" + pod + " crashes repeatedly"}
	}
	failed := func(units string) Result {
		return Result{Check: "system", Subject: "failed units", Reason: "node cp-1 has failed services: " + units}
	}
	for _, test := range []struct {
		result Result
		want   fault.Name
	}{
		{killed("netdata"), fault.Nothing},
		{killed("netd"), fault.Overlay},
		{Result{Check: "kernel", Fault: fault.Kernel, Subject: "etcd-defrag"}, fault.Kubelet},
		{Result{Check: "kernel", Fault: fault.Kernel, Subject: "etcd"}, fault.Etcd},
		{crashing("etcd-cp-1"), fault.Etcd},
		{crashing("etcd-backup-cp-1"), fault.Nothing},
		{crashing("anetd-krj2z"), fault.Overlay},
		{failed("etcd-backup.service"), fault.Nothing},
		{failed("etcd-backup.service, kubelet.service"), fault.Kubelet},
	} {
		r := test.result
		r.Status = Warning
		r.CompleteLegacy("cp-1", time.Now())
		if !cmp.Equal(r.Breaks, []fault.Name{test.want}) {
			t.Errorf("%s (%s) breaks %q, want %s", r.Subject, r.Reason, r.Breaks, test.want)
		}
	}
}

func TestResultsOfVersion030SayWhatTheyAreTheSameAs(t *testing.T) {
	pod := func(name string, form fault.Form, breaks fault.Name) Result {
		return Result{Check: "pods", Subject: "kube-system/" + name, Form: form, Breaks: []fault.Name{breaks}}
	}
	units := func(names string) Result {
		return Result{Check: "system", Form: fault.FailedService, Names: fault.Names{fault.AllUnits: names}}
	}
	for _, test := range []struct {
		result Result
		want   string
	}{
		{pod("etcd-ip-10-0-0-1", fault.Crashes, fault.Etcd), "[etcd]"},
		{pod("kube-scheduler-cp-1", fault.NeverRan, fault.Scheduler), "[]"},
		{pod("kube-vip-cp-1", fault.Crashes, fault.APIServer), "[]"},
		{pod("etcd-backup-x2x4b", fault.Crashes, fault.Nothing), "[]"},
		{units("containerd.service kubelet.service"), "[cri kubelet]"},
		{units("haproxy.service kubelet.service"), "[]"},
		{Result{Check: "smoke", Form: fault.Webhook, Names: fault.Names{fault.WebhookBlank: "policy"}}, "[admission policy]"},
	} {
		r := test.result
		r.Status = Critical
		r.Describe("it fails", "")
		r.CompleteLegacy("cp-1", time.Now())
		if got := fmt.Sprint(r.SameAs); got != test.want {
			t.Errorf("%+v is the same as %s, want %s", test.result, got, test.want)
		}
	}
}
