package smoke

import (
	"context"
	"errors"
	"net/http"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// failedWebhook returns the name of the admission webhook that has not answered the API server, or "" if the
// error is about something else. The API server has no code for it, only these words.
func failedWebhook(err error) string {
	refusal, ok := errors.AsType[*apierrors.StatusError](err)
	if !ok {
		return ""
	}
	return text.QuotedAfter(refusal.ErrStatus.Message, "failed calling webhook ")
}

// dryRunTimeout is longer than the 10 s for which the API server waits for a webhook by default.
const dryRunTimeout = 15 * time.Second

// glance reports whether an admission webhook that does not answer prevents new pods. The check cluster
// notices that only after something has called the webhook. Only the node that makes the runs asks, with a dry run,
// which creates nothing.
func (c *checker) glance(ctx context.Context) (bool, error) {
	if !c.holdsLease {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, dryRunTimeout)
	defer cancel()
	r := newRun(ctx, c.client, c.Settings, Options{})
	err := r.request(ctx, http.MethodPost, dryRunPodResource, "", r.podObject("dry-run", roleServer, "", Task{}), nil)
	if failedWebhook(err) != "" {
		return true, nil
	}
	return false, err
}
