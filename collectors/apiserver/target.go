package apiserver

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/network/netpath"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// target is one API server.
type target struct {
	thresholds  thresholds
	api         *kube.Client
	host        string    // host:port; empty: that of the kubeconfig, which may change
	isProxy     bool      // it is a proxy on this node, as in the agent of k3s
	isLocal     bool      // it runs on this node
	reconnectAt time.Time // when to open a new connection

	files     nodefiles.Files
	inspector netpath.Inspector

	certificateExpiry   time.Time // zero: not known yet
	certificateLifetime time.Duration
}

// check asks whether the API server is ready, and if so, reads an object. Every node does that, so
// more requests would be a load in a large cluster.
func (t *target) check(ctx context.Context, r *check.Report, host string) {
	// An open connection shows neither that new ones fail nor that the certificate has changed.
	if r.Now().After(t.reconnectAt) {
		t.api.Close()
		t.reconnectAt = r.Now().Add(time.Minute)
	}
	answer, unreached := t.askReadiness(ctx)
	subject := r.About(host, t.name(host, &answer))
	isReady := t.judgeReadiness(r, subject, host, &answer, unreached)
	if t.isLocal {
		r.Serves(fault.APIServer, isReady)
	}
	if isReady {
		t.checkRead(ctx, r, subject, host)
	}
	if !t.certificateExpiry.IsZero() {
		expiry.Set(r, float64(t.certificateExpiry.Unix()), host)
		subject.Expires(t.certificateExpiry, t.thresholds.Certificate.ForLifetime(t.certificateLifetime))
	}
}

// name says what has answered, or has not.
func (t *target) name(host string, answer *probe.Answer) string {
	switch {
	case !t.isProxy:
		return "API server " + host
	case answer.Err == nil:
		return "the API server behind the proxy at " + host
	}
	return "the proxy for the API server at " + host
}

// askReadiness also returns the servers behind a proxy, if that runs but none of them accepts a connection.
func (t *target) askReadiness(ctx context.Context) (probe.Answer, []*backend) {
	// The API server's check etcd-readiness is the same as its check etcd, and takes as long again.
	const path = "/readyz?verbose&exclude=etcd-readiness"
	if !t.isProxy {
		return t.api.Request(ctx, path), nil
	}
	unreached, stop := tryBackends(ctx, t.files)
	defer stop()
	answer := t.api.Request(ctx, path)
	if answer.Err == nil || probe.FormOf(answer.Err) == fault.NotRunning {
		return answer, nil
	}
	return answer, unreached()
}

// judgeReadiness reports whether the API server is ready.
func (t *target) judgeReadiness(r *check.Report, subject *check.Subject, host string, answer *probe.Answer, unreached []*backend) bool {
	failed, err := kube.Health(answer, "/readyz")
	up.Bool(r, answer.Err == nil, host)
	if !answer.CertificateExpiry.IsZero() { // the connection is new
		t.certificateExpiry = answer.CertificateExpiry
		t.certificateLifetime = answer.CertificateLifetime
	}
	if len(unreached) > 0 {
		t.reportUnreached(r, subject, unreached)
		requests.Done(r, answer.Took, false, host, "readyz")
		return false
	}
	for _, name := range failed {
		checkFailed.Set(r, 1, host, name)
	}
	switch {
	case slices.Equal(failed, []string{"shutdown"}):
		subject.Warning("is shutting down").Is(fault.ShutsDown).RulesOut(fault.APIAddress)
	case slices.ContainsFunc(failed, isEtcdCheck):
		subject.Critical("cannot reach etcd: /readyz fails on %s", strings.Join(failed, ", ")).Blames(fault.Etcd).Is(fault.LostEtcd).RulesOut(fault.APIAddress)
	case len(failed) > 0:
		subject.Critical("fails its own checks: /readyz, %s", strings.Join(failed, ", ")).Is(fault.FailsChecks).RulesOut(fault.APIAddress)
	}
	return t.recordRequest(r, subject, host, "readyz", answer, err) && len(failed) == 0
}

// isEtcdCheck reports whether a check of the API server asks etcd. Further clusters have names such as "etcd-override-0".
func isEtcdCheck(name string) bool { return name == "etcd" || strings.HasPrefix(name, "etcd-override") }

// checkRead reads an object, which the API server reads from etcd.
func (t *target) checkRead(ctx context.Context, r *check.Report, subject *check.Subject, host string) {
	const object = "/api/v1/namespaces/default/services/kubernetes"
	answer := t.api.Request(ctx, object)
	err := kube.CheckResponse(&answer, object)
	if answer.Code == http.StatusNotFound {
		err = nil // the object need not exist
	}
	if t.recordRequest(r, subject, host, "get", &answer, err) {
		subject.Took(answer.Took, t.thresholds.GetLatency, "took %s to read one object: %s", object).RulesOut(fault.APIAddress)
	}
}

// recordRequest writes the metrics and the error of a request, and reports whether it succeeded.
func (t *target) recordRequest(r *check.Report, subject *check.Subject, host, operation string, answer *probe.Answer, err error) bool {
	e, failed := errors.AsType[*kube.Error](err)
	requests.Done(r, cmp.Or(answer.Request, answer.Took), !failed, host, operation)
	if !failed {
		return true
	}
	t.reconnectAt = time.Time{}
	finding := subject.Find(e.Status(), "%s: %s", e.Summary, e.Details).Is(e.Form)
	if t.isLocal || answer.Err == nil {
		finding.RulesOut(fault.APIAddress)
	}
	switch {
	case e.Form == fault.NotRunning && t.isProxy: // otherwise it is the API server behind the proxy that fails
		finding.Is(fault.Proxy)
	case e.Form == fault.Unresolved && !probe.IsUnknownName(answer.Err):
		finding.Blames(fault.Resolver)
	}
	return false
}
