package cluster

import (
	"context"
	"net/url"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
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

type serviceReference struct {
	Namespace, Name string
	Port            int
}

func (s *apiService) available() metav1.Condition {
	return findCondition(s.Status.Conditions, "Available")
}

func keepUnavailable(s *apiService) (apiService, bool) {
	return *s, s.available().Status == metav1.ConditionFalse
}

func (o *objects) checkAPIServices(ctx context.Context, r *report) {
	services := o.apiServices.All()
	unavailableAPIs.Set(r.Report, float64(len(services)))
	slices.SortStableFunc(services, func(a, b apiService) int {
		return b.available().LastTransitionTime.Compare(a.available().LastTransitionTime.Time)
	})
	for _, service := range check.AtMost(r.Report, maxFindings, "unavailable APIs", services) {
		condition := service.available()
		age := r.Now().Sub(condition.LastTransitionTime.Time)
		subject := r.about(fault.AggregatedAPIKind, service.Metadata.Name, "aggregated API "+service.Metadata.Name)
		if age < patience {
			subject.Note("has just become unavailable")
			continue
		}
		lacksService := condition.Reason == "ServiceNotFound" || condition.Reason == "ServicePortError"
		mayBeStarting := !lacksService && age < backendStartTime
		status := health.Critical
		if mayBeStarting || age > abandonedAfter {
			status = health.Warning
		}
		finding := subject.Find(status, "is not available: %s, %s", condition.Reason, quote(condition.Message))
		if lacksService {
			finding.Is(fault.NoService)
		} else {
			blameBackends(ctx, o.api, finding, service.Spec.Service)
		}
	}
}

// blameBackends lets the faults of the nodes that run the pods of a Service explain a finding.
func blameBackends(ctx context.Context, api *kube.Client, finding *check.Finding, service serviceReference) {
	var list struct {
		Items []struct{ Endpoints []struct{ NodeName string } }
	}
	path := "/apis/discovery.k8s.io/v1/namespaces/" + url.PathEscape(service.Namespace) +
		"/endpointslices?limit=1&labelSelector=kubernetes.io/service-name=" + url.QueryEscape(service.Name)
	if service.Name == "" || api.Get(ctx, path, &list) != nil || len(list.Items) == 0 {
		return
	}
	for _, endpoint := range firstFew(list.Items[0].Endpoints) {
		if endpoint.NodeName != "" {
			finding.Blames(fault.Kubelet, endpoint.NodeName).Blames(fault.Overlay, endpoint.NodeName)
		}
	}
}
