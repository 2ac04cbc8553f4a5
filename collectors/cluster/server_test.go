package cluster

import (
	"crypto/tls"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func serverNode(t *testing.T, flag string) *check.Env {
	return checktest.Node(t, map[string]string{
		"/etc/kubernetes/manifests/kube-apiserver.yaml": "spec: {containers: [{command: [kube-apiserver, " + flag + "]}]}",
	})
}

func TestKubeletAccess(t *testing.T) {
	for name, tc := range map[string]struct {
		flag, lease string
		node        string // further fields, each after a comma
		isFault     bool
	}{
		"a blocked port":                 {flag: "--v=1", isFault: true},
		"a node under pressure":          {flag: "--v=1", node: `, "spec": {"taints": [{"key": "node.kubernetes.io/disk-pressure"}]}`, isFault: true},
		"a node that has just died":      {flag: "--v=1", lease: `{"spec": {"renewTime": "2026-01-01T12:00:00.000000Z"}}`},
		"a node that is not ready":       {flag: "--v=1", node: `, "spec": {"taints": [{"key": "node.kubernetes.io/not-ready"}]}`},
		"a new node":                     {flag: "--v=1", node: `, "metadata": {"creationTimestamp": ` + atNoon + `}`},
		"a virtual node":                 {flag: "--v=1", node: `, "metadata": {"labels": {"type": "kwok"}}`},
		"another type of address":        {flag: "--kubelet-preferred-address-types=ExternalIP"},
		"a lease that was never renewed": {flag: "--v=1", lease: "{}"},
		"a tunnel":                       {flag: "--egress-selector-config-file=/tunnel.yaml"},
	} {
		t.Run(name, func(t *testing.T) {
			var isOpen atomic.Bool
			kubelet := httptest.NewUnstartedServer(nil)
			kubelet.Config.ConnState = func(conn net.Conn, _ http.ConnState) {
				if !isOpen.Load() {
					_ = conn.Close()
				}
			}
			kubelet.StartTLS()
			defer kubelet.Close()
			address := kubelet.Listener.Addr().(*net.TCPAddr)
			node := fmt.Sprintf(`{"metadata": {"name": "n1"}, "status": {"addresses": [{"type": "InternalIP", "address": "%s"}],
				"daemonEndpoints": {"kubeletEndpoint": {"Port": %d}}}%s}`, address.IP, address.Port, tc.node)
			server := serve(t, &generated{objects: map[string][]string{"nodes": {node}}, texts: map[string]string{"n1": tc.lease}})
			a := startAgent(t, serverNode(t, tc.flag), server.kubeconfig, noon)
			seen := a.runs(t, 2)
			if tc.isFault {
				seen.Expect("n1", health.Critical, address.String())
				server.change(func() { server.codes = map[string]int{"n1": http.StatusServiceUnavailable} }) // its lease
				a.runs(t, 5).Expect("n1", health.Critical)
				isOpen.Store(true)
			}
			expectQuiet(t, a.runs(t, 1))
		})
	}
}

func TestKubeletWithoutCertificate(t *testing.T) {
	kubelet := httptest.NewUnstartedServer(nil)
	kubelet.Config.ErrorLog = log.New(io.Discard, "", 0)
	kubelet.Listener = tls.NewListener(kubelet.Listener, &tls.Config{GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		return nil, errors.New("no serving certificate available for the kubelet")
	}})
	kubelet.Start()
	defer kubelet.Close()
	address := kubelet.Listener.Addr().(*net.TCPAddr)
	node := fmt.Sprintf(`{"metadata": {"name": "n1"}, "status": {"addresses": [{"type": "InternalIP", "address": "%s"}],
		"daemonEndpoints": {"kubeletEndpoint": {"Port": %d}}}}`, address.IP, address.Port)
	server := serve(t, &generated{objects: map[string][]string{"nodes": {node}}})
	verdict := startAgent(t, serverNode(t, "--v=1"), server.kubeconfig, noon).runs(t, 2).Expect("n1", health.Critical, "has no serving certificate")
	if verdict.Form != fault.NoCertificate {
		t.Errorf("the form is %q", verdict.Form)
	}
}

func TestClients(t *testing.T) {
	for name, tc := range map[string]struct {
		row         string
		count, runs int
		want        health.Status
	}{
		"lists that queue":          {"0, bot, list, pods", 8, 3, health.Critical},
		"lists that do not":         {"-1, bot, list, pods", 8, 3, health.Warning},
		"many lists":                {"-1, bot, list, pods", 16, 3, health.Critical},
		"writes":                    {"0, bot, create, events", 50, 3, health.Critical},
		"a controller that starts":  {"0, bot, list, pods", 40, 2, health.OK},
		"a few lists":               {"-1, bot, list, pods", 7, 9, health.OK},
		"watches":                   {"0, bot, watch, pods", 99, 9, health.OK},
		"a controller that is busy": {"0, system:serviceaccount:kube-system:job-controller, create, pods", 99, 9, health.OK},
		"the API server itself":     {"0, system:apiserver, list, pods", 99, 9, health.OK},
		"rows without a user":       {"0", 99, 9, health.OK},
		"a scheduler that is busy":  {"0, system:kube-scheduler, create, pods", 99, 9, health.OK},
	} {
		t.Run(name, func(t *testing.T) {
			table := "RequestIndexInQueue, UserName, Verb, Resource\n" + strings.Repeat(tc.row+"\n", tc.count)
			server := serve(t, &generated{texts: map[string]string{"dump_requests": table}})
			a := startAgent(t, emptyNode(t), server.kubeconfig, noon)
			seen := a.runs(t, tc.runs)
			if tc.want == health.OK {
				expectQuiet(t, seen)
				return
			}
			seen.Expect("bot", tc.want, "floods")
			server.change(func() { server.texts = nil })
			expectQuiet(t, a.runs(t, 2))
		})
	}
}

func TestWebhookCalls(t *testing.T) {
	backend := httptest.NewTLSServer(nil)
	defer backend.Close()
	for name, tc := range map[string]struct {
		errorType     string
		calls, errors int // in each run
		runs          int // with calls
		isFault       bool
	}{
		"each call fails":      {"calling_webhook_error", 5, 5, 9, true},
		"it denies by intent":  {"no_error", 5, 5, 9, false},
		"some calls fail":      {"calling_webhook_error", 5, 2, 9, false},
		"its pod was replaced": {"calling_webhook_error", 5, 5, 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			server := serve(t, &generated{objects: map[string][]string{"validatingwebhookconfigurations": {webhookJSON(backend.URL, certificateOf(backend))}}})
			a := startAgent(t, emptyNode(t), server.kubeconfig, noon)
			var seen checktest.Seen
			for run := 1; run <= 3; run++ {
				n := min(run, tc.runs)
				counters := fmt.Sprintf("%s{name=%q} %d\n%s{name=%[2]q,error_type=%[5]q} %d\n", callsMetric, hookName, n*tc.calls, rejectedMetric, tc.errorType, n*tc.errors)
				server.change(func() { server.texts = map[string]string{"metrics": counters} })
				seen = a.runs(t, 1)
			}
			if tc.isFault {
				seen.Expect(hookName, health.Critical, "answers with an error")
			} else {
				expectQuiet(t, seen)
			}
		})
	}
}

func TestWebhookThatHasFailed(t *testing.T) {
	backend := httptest.NewTLSServer(nil)
	defer backend.Close()
	working := webhookJSON(backend.URL, certificateOf(backend))
	broken := webhookJSON(backend.URL, []byte("no certificate"))
	for name, tc := range map[string]struct {
		webhook, metric string
		want            health.Status
		words           string
	}{
		"a wrong caBundle": {broken, rejectedMetric, health.Critical, "its caBundle has no certificate"},
		"it is skipped":    {strings.Replace(broken, `"sideEffects"`, `"failurePolicy": "Ignore", "sideEffects"`, 1), skippedMetric, health.Warning, "is skipped"},
		"no Service":       {strings.Replace(working, `"url"`, `"service": {"namespace": "a", "name": "gone"}, "other"`, 1), rejectedMetric, health.Critical, "a/gone does not exist"},
	} {
		t.Run(name, func(t *testing.T) {
			labels := fmt.Sprintf("name=%q", hookName)
			counters := fmt.Sprintf("%s{%s} 5\n", callsMetric, labels)
			if tc.metric == rejectedMetric {
				labels += `,error_type="calling_webhook_error"`
			}
			server := serve(t, &generated{
				objects: map[string][]string{"validatingwebhookconfigurations": {tc.webhook}},
				texts:   map[string]string{"metrics": counters + fmt.Sprintf("%s{%s} 5\n", tc.metric, labels)},
				codes:   map[string]int{"gone": http.StatusNotFound},
			})
			a := startAgent(t, emptyNode(t), server.kubeconfig, noon)
			expectQuiet(t, a.runs(t, 1))
			if verdict := a.runs(t, 1).Expect(hookName, tc.want, tc.words); verdict.Form != fault.Misconfigured {
				t.Errorf("the form is %q", verdict.Form)
			}
			server.change(func() { server.objects["validatingwebhookconfigurations"] = []string{working} })
			if seen := a.runs(t, 1); len(seen.Verdict(hookName).Findings) > 0 || a.runs(t, 1).Verdict(hookName).Subject != "" {
				t.Errorf("after the repair: %+v", seen.Verdicts)
			}
		})
	}
}

// Each case has three runs with failed calls, unless it says otherwise.
func TestWebhookEvidence(t *testing.T) {
	backend := httptest.NewTLSServer(nil)
	defer backend.Close()
	var (
		working   = webhookJSON(backend.URL, certificateOf(backend))
		closed    = webhookJSON("https://127.0.0.1:1", certificateOf(backend))
		otherName = strings.Replace(working, "127.0.0.1", "localhost", 1)
		service   = strings.Replace(working, `"url"`, `"service": {"namespace": "a", "name": "hook", "port": 1}, "other"`, 1)
		old       = edited([]string{service}, `"hook"`, `"gone"`, `"policy"`, `"old"`)[0]
		skipped   []string
	)
	for i := range maxFindings {
		skipped = append(skipped, edited([]string{old}, hookName, fmt.Sprint(i), `"sideEffects"`, `"failurePolicy": "Ignore", "sideEffects"`)...)
	}
	for name, tc := range map[string]struct {
		hooks                []string
		endpoints            string
		isBeside, isOneCall  bool
		succeeded            int    // calls in each run
		words, configuration string // empty: nothing is wrong
	}{
		"beside the API server, a connection fails": {hooks: []string{closed}, isBeside: true, isOneCall: true, words: "connection refused", configuration: "policy"},
		"elsewhere, one call has failed":            {hooks: []string{closed}, isOneCall: true},
		"elsewhere, another server has the port":    {hooks: []string{otherName}, isOneCall: true},
		"elsewhere, calls keep failing":             {hooks: []string{closed}, words: "has counted 3 failed calls", configuration: "policy"},
		"elsewhere, its pod is ready":               {hooks: []string{service}, isOneCall: true, endpoints: `{"conditions": {"ready": true}}`},
		"elsewhere, its pod is not ready": {
			hooks: []string{service}, isOneCall: true, endpoints: `{"conditions": {"ready": false}}`, words: "a/hook has no pod that is ready", configuration: "policy",
		},
		"calls succeed, and the agent cannot connect": {hooks: []string{closed}, isBeside: true, succeeded: 5},
		"the first of one name is broken":             {hooks: []string{old, working}, words: "a/gone does not exist", configuration: "old"},
		"the other of that name is called too":        {hooks: []string{working, old}, succeeded: 50, words: "a/gone does not exist", configuration: "old"},
		"the broken one may never be called":          {hooks: []string{working, old}, isOneCall: true},
		"two of one name accept connections":          {hooks: []string{working, strings.Replace(working, `"policy"`, `"new"`, 1)}, words: "is in one of"},
		"many others are skipped":                     {hooks: append(skipped, old), words: "a/gone does not exist", configuration: "old"},
	} {
		t.Run(name, func(t *testing.T) {
			server := serve(t, &generated{
				objects: map[string][]string{"validatingwebhookconfigurations": tc.hooks},
				codes:   map[string]int{"gone": http.StatusNotFound},
				texts:   map[string]string{"hook": `{"spec": {"clusterIP": "127.0.0.1"}}`, "endpointslices": `{"items": [{"endpoints": [` + tc.endpoints + `]}]}`},
			})
			env := emptyNode(t)
			if tc.isBeside {
				env = serverNode(t, "--v=1")
			}
			a := startAgent(t, env, server.kubeconfig, noon)
			var seen checktest.Seen
			for run := 1; run <= 3; run++ {
				failed := run
				if tc.isOneCall {
					failed = 1
				}
				counters := fmt.Sprintf("%s{name=%q} %d\n%s{name=%[2]q} %[5]d\n", callsMetric, hookName, failed+run*tc.succeeded, skippedMetric, failed)
				for i := range skipped {
					counters += fmt.Sprintf("%s{name=\"%d\"} 99\n", skippedMetric, i)
				}
				server.change(func() { server.texts["metrics"] = counters })
				seen = a.runs(t, 1)
			}
			if tc.words == "" {
				expectQuiet(t, seen)
				return
			}
			names := seen.Expect(hookName, health.Critical, tc.words).Names
			if got := strings.TrimPrefix(names[fault.ConfigurationBlank], "validatingwebhookconfiguration/"); got != tc.configuration {
				t.Errorf("the steps are for the configuration %q", got)
			}
		})
	}
}

const hookName = "policy.example.org"

func certificateOf(server *httptest.Server) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
}

func webhookJSON(address string, ca []byte) string {
	return fmt.Sprintf(`{"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration", "metadata": {"name": "policy"},
		"webhooks": [{"name": %q, "sideEffects": "None", "admissionReviewVersions": ["v1"], "clientConfig": {"url": %q, "caBundle": %q},
		"rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["secrets"]}]}]}`,
		hookName, address, base64.StdEncoding.EncodeToString(ca))
}
