// Package cluster finds what fails for the whole cluster while its components are healthy. One agent follows
// the objects that show it. What only an API server knows is asked by the agent on its node.
package cluster

import (
	"context"
	"errors"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/asker"
	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

var (
	metrics           = check.MetricsOf("cluster")
	unschedulablePods = metrics.Gauge("unschedulable_pods", "Pods that have fit on no node for 30 s, without batch jobs. Only the elected agent has it.").Share()
	unavailableAPIs   = metrics.Gauge("unavailable_apis", "Aggregated APIs that are not available. Only the elected agent has it.").Share()
	failingWebhooks   = metrics.Gauge("failing_webhooks", "Admission webhooks that fail all calls of this node's API server.").Share()
	unreachedKubelets = metrics.Gauge("unreachable_kubelets", "Running kubelets that this node of the control plane does not reach; at most 20.").Share()
)

// Check is the declaration.
var Check = check.Check{
	Name:     "cluster",
	Measures: "scheduling, creation of system pods, webhooks, aggregated APIs, tokens, access to kubelets, and clients that flood the API server",
	Why:      "All components can be healthy while no pod is created or scheduled, `kubectl logs` hangs, or pods cannot use the API.",
	Subject:  "name of a webhook, APIService, workload, node or client; otherwise what is checked, such as `scheduling`",
	Faults: []*check.Fault{
		fault.SchedulingKind, fault.CreationKind, fault.AdmissionKind, fault.AggregatedAPIKind,
		fault.TokensKind, fault.KubeletAccessKind, fault.FloodKind,
	},
	Metrics: metrics,
	Settings: func() check.Settings {
		return &settings{
			Timing:     check.Every(10*time.Second, 8*time.Second),
			Namespaces: addon.Namespaces(),
		}
	},
}

type settings struct {
	check.Timing `yaml:",inline"`

	// Kubeconfig is the file with the credentials. Empty: the service account in a pod; otherwise the first that
	// works of $KUBECONFIG, ~/.kube/config and an administrator's on this node.
	Kubeconfig string   `yaml:"kubeconfig"`
	Namespaces []string `yaml:"namespaces"` // of system pods
}

// The jobs for which agents are candidates.
const (
	clusterJob = "cluster"
	serverJob  = "own-apiserver"
)

var rights = []asker.Right{
	{Verb: "watch", Resource: "pods"},
	{Verb: "watch", Resource: "nodes"},
	{Verb: "list", Resource: "events"},
	{Verb: "watch", Group: "apps", Resource: "deployments"},
	{Verb: "watch", Group: "apps", Resource: "daemonsets"},
	{Verb: "watch", Group: "apiregistration.k8s.io", Resource: "apiservices"},
	{Verb: "list", Group: "admissionregistration.k8s.io", Resource: "validatingwebhookconfigurations"},
	{Verb: "get", Path: "/metrics"},
	{Verb: "get", Path: requestsPath},
}

// checker is the running check.
type checker struct {
	env        *check.Env
	namespaces []string
	asker      *asker.Asker

	objects      *topic  // nil while another agent asks
	ownServer    *server // nil if this node has no API server
	remoteServer *server // nil unless this agent stands in for a control plane without agents
}

// Start needs credentials of any kind. The first run finds out whether they have the rights.
func (s *settings) Start(env *check.Env) (check.Run, error) {
	choice, err := asker.New(env, clusterJob, s.Kubeconfig, rights...)
	if err != nil {
		return nil, err
	}
	c := &checker{env: env, namespaces: s.Namespaces, asker: choice}
	if instance, err := env.Files.StaticPod("kube-apiserver"); err == nil {
		c.ownServer, err = newOwnServer(env, asker.Credentials(s.Kubeconfig), instance)
		if err != nil {
			return nil, err
		}
	}
	return c.run, nil
}

func (c *checker) run(ctx context.Context, r *check.Report) error {
	half, cancel := check.Part(ctx, 0.5)
	defer cancel()
	api, err := c.asker.Turn(half, r)
	if errors.Is(err, check.ErrAbsent) {
		return err
	}
	var parallel check.Parallel
	defer parallel.Wait()
	isOnDuty := api != nil || err != nil
	if server := c.chooseServer(r, isOnDuty); server != nil {
		parallel.Go(func() { server.check(ctx, r) })
	}
	if api == nil {
		c.objects = nil
		reportError(r.About(objectsSubject, objectsName), err)
		return nil
	}
	if c.objects == nil {
		c.objects = &topic{subject: objectsSubject, name: objectsName, ask: newObjects(api, c.namespaces).check}
	}
	err = c.objects.check(ctx, r)
	c.asker.Done(r, err)
	if apierrors.IsForbidden(err) {
		return check.Absent(err.Error())
	}
	return nil
}

// chooseServer returns the API server that this agent checks, or nil.
func (c *checker) chooseServer(r *check.Report, isOnDuty bool) *server {
	switch {
	case c.ownServer != nil:
		r.Fact(health.CanAsk, serverJob, "true")
		return c.ownServer
	case !isOnDuty || len(asker.Candidates(c.env, serverJob)) > 0:
		c.remoteServer = nil
	case c.remoteServer == nil:
		c.remoteServer = newServer(c.asker.API, &tokens{env: c.env})
	}
	return c.remoteServer
}
