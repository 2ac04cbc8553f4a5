package smoke

import (
	"context"
	"errors"
	"net/http"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
)

// explainError judges why a request to the API server failed. action is what the API server
// should have done, such as "create pods".
func (r *run) explainError(action string, err error) verdict {
	server := "the API server " + r.report.Server
	reason := describeError(err)
	credentialsErr, isCredentialsErr := errors.AsType[*kube.Error](kube.Cause(err))
	switch {
	case isCredentialsErr: // no request was sent
		return verdictf(credentialsErr.Status(), "%s", credentialsErr)
	case !isRefusal(err) && !r.mayHaveObjects:
		return verdictf(health.Unknown, "%s does not answer: %s", server, reason)
	case !isRefusal(err):
		return verdictf(health.Critical, "%s did not %s: %s; it may wait for an admission webhook or for etcd", server, action, reason)
	case apierrors.IsUnauthorized(err):
		return verdictf(health.Unknown, "%s rejected the credentials: 401", server)
	case apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause):
		return verdictf(health.Unknown, "the namespace %s is being removed", r.settings.Namespace)
	case isUninitialized(err):
		return verdictf(health.Critical, "the controller manager has not initialized the namespace %s: %s", r.settings.Namespace, reason)
	case apierrors.IsForbidden(err), apierrors.IsTooManyRequests(err): // permissions, a quota or a policy
		return verdictf(health.Unknown, "%s refused to %s: %s", server, action, reason)
	}
	v := verdictf(health.Critical, "%s cannot %s: %s", server, action, reason)
	v.webhook = failedWebhook(err)
	return v
}

// explainListError judges why the pods of the run could not be listed. It passes if the last list
// succeeded.
func (r *run) explainListError() verdict {
	switch {
	case r.listErr == nil:
		return verdict{}
	case isRefusal(r.listErr):
		return r.explainError("list pods", r.listErr)
	}
	return r.unlistedPods()
}

func (r *run) unlistedPods() verdict {
	return verdictf(health.Unknown, "the API server %s did not list the pods: %s", r.report.Server, describeError(r.listErr))
}

// describeError returns the cause of an error without the layers around it.
func describeError(err error) string {
	refusal, ok := errors.AsType[*apierrors.StatusError](err)
	switch {
	case ok:
		return text.Clip(refusal.ErrStatus.Message, 400)
	case errors.Is(err, context.Canceled):
		return "interrupted"
	case probe.TimedOut(err):
		return "no answer in time"
	}
	return probe.Cause(kube.Cause(err), 0)
}

// describeLeaseError names the API server and the path if the lease cannot even be read.
func describeLeaseError(err error) string {
	if e, ok := errors.AsType[*kube.Error](err); ok && e.Method == http.MethodGet {
		return text.Clip(e.Error(), 200)
	}
	return describeError(err)
}

// isRefusal reports whether the API server has answered with an error. Otherwise it has not
// answered at all.
func isRefusal(err error) bool {
	_, ok := errors.AsType[*apierrors.StatusError](err)
	return ok
}
