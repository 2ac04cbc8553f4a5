package cluster

import (
	"context"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

const (
	// backendStartTime is how long the pods behind an API may take to start or to be replaced.
	backendStartTime = 5 * time.Minute
	// abandonedAfter makes a warning of an API that the cluster has done without for this long.
	abandonedAfter = 24 * time.Hour
)

type apiService struct {
	Metadata struct{ Name string }
	Spec     struct{ Service serviceReference }
	Status   struct{ Conditions []metav1.Condition }
}

func (s *apiService) available() metav1.Condition {
	return findCondition(s.Status.Conditions, "Available")
}

func keepUnavailable(s *apiService) (apiService, bool) {
	return *s, s.available().Status == metav1.ConditionFalse
}

func (s *apiService) lacksService() bool {
	return s.available().Reason == "ServiceNotFound" || s.available().Reason == "ServicePortError"
}

// servesMetrics reports whether it is the API of metrics-server, or of custom or external metrics. The cluster runs without these.
func (s *apiService) servesMetrics() bool {
	return strings.HasSuffix(s.Metadata.Name, ".metrics.k8s.io")
}

func (s *apiService) status(now time.Time) health.Status {
	age := now.Sub(s.available().LastTransitionTime.Time)
	mayBeStarting := !s.lacksService() && age < backendStartTime
	switch {
	case age < patience:
		return health.OK
	case mayBeStarting, s.servesMetrics(), age > abandonedAfter:
		return health.Warning
	}
	return health.Critical
}

func (o *objects) checkAPIServices(ctx context.Context, r *report) {
	services := o.apiServices.All()
	unavailableAPIs.Set(r.Report, float64(len(services)))
	slices.SortStableFunc(services, func(a, b apiService) int { return b.status(r.Now()).Compare(a.status(r.Now())) })
	for _, service := range check.AtMost(r.Report, maxFindings, "unavailable APIs", services) {
		subject := r.about(fault.AggregatedAPIKind, service.Metadata.Name, "aggregated API "+service.Metadata.Name)
		status := service.status(r.Now())
		if status == health.OK {
			subject.Note("has just become unavailable")
			continue
		}
		o.reportUnavailable(ctx, subject, status, &service)
	}
}

func (o *objects) reportUnavailable(ctx context.Context, subject *check.Subject, status health.Status, service *apiService) {
	condition := service.available()
	reason := condition.Reason + ", " + quote(condition.Message)
	if service.lacksService() {
		subject.Find(status, "is not available: %s", reason).Is(fault.NoService)
		return
	}
	backend := service.Spec.Service
	endpoints, areAll := readEndpoints(ctx, o.api, backend)
	pods := unreadyPods(endpoints)
	if !areAll || len(pods) == 0 {
		suspectNodes(subject.Find(status, "is not available: %s", reason), endpoints)
		return
	}
	finding := subject.Find(status, "is not available: its pod %s/%s is not ready", backend.Namespace, pods[0]).
		Is(fault.UnreadyPods).Fills(fault.NamespaceBlank, backend.Namespace).Fills(fault.PodBlank, pods[0])
	for _, pod := range pods {
		finding.Suspects(fault.Pods, backend.Namespace+"/"+pod)
	}
	suspectNodes(finding, endpoints)
}
