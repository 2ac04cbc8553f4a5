package smoke

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

const (
	// firstAnswerTimeout is how long the API server or a container runtime may take to answer the
	// first request, so that users soon learn that there is none.
	firstAnswerTimeout = 4 * time.Second
	// pollInterval is the time between two lists of the pods of a run, of which there are six at
	// most.
	pollInterval = 200 * time.Millisecond
)

// resource is a type of objects, as the paths of the API name it.
type resource struct{ groupVersion, name string }

var (
	namespaceResource = resource{"api/v1", "namespaces"}
	quotaResource     = resource{"api/v1", "resourcequotas"}
	podResource       = resource{"api/v1", "pods"}
	dryRunPodResource = resource{"api/v1", "pods?dryRun=All"}
	serviceResource   = resource{"api/v1", "services"}
	claimResource     = resource{"api/v1", "persistentvolumeclaims"}
	jobResource       = resource{"apis/batch/v1", "jobs"}
	policyResource    = resource{"apis/networking.k8s.io/v1", "networkpolicies"}
)

// request sends a request about an object in the namespace of the run, or about all objects of a
// resource if name is empty.
func (r *run) request(ctx context.Context, method string, res resource, name string, body, into any) error {
	path := "/" + res.groupVersion + "/namespaces/" + r.settings.Namespace + "/" + res.name
	if res == namespaceResource {
		path = "/" + res.groupVersion + "/" + res.name
	}
	if name != "" {
		path += "/" + name
	}
	return r.client.Call(ctx, method, path, body, into)
}

// listObjects reads the objects that a label selector matches.
func (r *run) listObjects(ctx context.Context, res resource, selector string, into any) error {
	query := url.Values{"labelSelector": {selector}, "limit": {"500"}}
	res.name += "?" + query.Encode()
	return r.request(ctx, http.MethodGet, res, "", nil, into)
}

// createObject creates an object, and reads it as it was created unless into is nil. It tries
// again while the cluster initializes a new namespace, and on conflicts, as when another run uses
// the quota at the same time.
func (r *run) createObject(ctx context.Context, res resource, object, into any) verdict {
	r.mayHaveObjects = true
	for {
		err := r.request(ctx, http.MethodPost, res, "", object, into)
		namespaceExists := res == namespaceResource && apierrors.IsAlreadyExists(err)
		if err == nil || namespaceExists {
			return verdict{}
		}
		isTemporary := isUninitialized(err) || apierrors.IsConflict(err) || apierrors.IsTooManyRequests(err)
		if !isTemporary || !wake.Sleep(ctx, pollInterval) {
			return r.explainError("create "+res.name, err)
		}
	}
}

// isUninitialized reports whether the controller manager has not added everything to a new
// namespace yet: the default service account, and the usage of the quota.
func isUninitialized(err error) bool {
	if !apierrors.IsForbidden(err) {
		return false
	}
	message := kube.Cause(err).Error()
	return strings.Contains(message, "status unknown for quota") || strings.Contains(message, "error looking up service account")
}

// pollPods lists the pods of the run until done returns true, which is called after each list
// and finds them in r.pods. pollPods returns false if ctx ends first, or if this user may not list
// pods.
func (r *run) pollPods(ctx context.Context, done func() bool) bool {
	for {
		err := r.listPods(ctx)
		if err == nil && done() {
			return true
		}
		if apierrors.IsForbidden(err) || !wake.Sleep(ctx, pollInterval) {
			return false
		}
	}
}

// listPods updates r.pods and r.listErr.
func (r *run) listPods(ctx context.Context) error {
	listCtx, cancel := context.WithTimeout(ctx, firstAnswerTimeout)
	defer cancel()
	var list corev1.PodList
	err := r.listObjects(listCtx, podResource, runLabel+"="+r.id, &list)
	if err == nil {
		r.pods = make(map[string]*corev1.Pod)
		for i := range list.Items {
			r.pods[list.Items[i].Name] = &list.Items[i]
		}
	}
	isFirstRequest := r.pods == nil && r.listErr == nil
	// A request that the end of ctx has interrupted says nothing about the API server, unless there
	// is no other one.
	if err == nil || ctx.Err() == nil || isFirstRequest {
		r.listErr = err
	}
	return err
}
