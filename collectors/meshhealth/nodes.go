package meshhealth

import (
	"context"
	"time"

	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/asker"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// nodesJob is the name of the comparison with the Nodes of Kubernetes, and the subject of its result.
const nodesJob = "nodes"

// nodesTiming removes a deleted node before its alert is due. Most runs send no request.
var nodesTiming = check.Timing{Interval: 5 * time.Second, Timeout: 4 * time.Second, FailureThreshold: 2, SuccessThreshold: 1}

// requestTime is how long all requests of a run may take. The next run continues with the rest.
const requestTime = 3 * time.Second

// nodeReader reads from the API server, as kube.Client does.
type nodeReader interface {
	kube.Getter
	Node(ctx context.Context, name string) (*corev1.Node, error)
}

type nodesSettings struct {
	check.Timing
	Kubeconfig string
	RebootTime time.Duration
}

// Start needs no credentials: a mesh without Kubernetes is healthy, and the status says that nothing is compared.
func (s *nodesSettings) Start(env *check.Env) (check.Run, error) {
	if env.Members == nil {
		return nil, check.NeedsAgent
	}
	c := &candidate{env: env, kubeconfig: s.Kubeconfig, rebootTime: s.RebootTime}
	return c.run, nil
}

// searchInterval is how often an agent without credentials looks for them.
const searchInterval = 30 * time.Second

// candidate compares the mesh with the Nodes while it is the turn of this agent.
type candidate struct {
	env        *check.Env
	kubeconfig string
	rebootTime time.Duration

	asker      *asker.Asker // nil without credentials
	nextSearch time.Time
	comparison *comparison // nil while another agent compares
	isFailing  bool
}

func (c *candidate) run(ctx context.Context, r *check.Report) error {
	if c.asker == nil && r.Now().Before(c.nextSearch) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	err := c.takeTurn(ctx, r)
	if err != nil && !c.isFailing { // no result: the check apiserver reports an API server that fails
		_ = level.Info(c.env.Logger).Log("msg", "this agent cannot compare the mesh with the Nodes of Kubernetes", "reason", err)
	}
	c.isFailing = err != nil
	return nil
}

func (c *candidate) takeTurn(ctx context.Context, r *check.Report) (err error) {
	if c.asker == nil {
		c.nextSearch = r.Now().Add(searchInterval)
		rights := []asker.Right{{Verb: "get", Resource: "nodes"}, {Verb: "list", Resource: "nodes"}}
		c.asker, err = asker.New(c.env, nodesJob, c.kubeconfig, rights...)
		if err != nil {
			return err
		}
	}
	api, err := c.asker.Turn(ctx, r)
	if api == nil {
		c.comparison = nil
		return err
	}
	if c.comparison == nil {
		c.comparison = newComparison(c.env.Members, c.env.Logger, c.rebootTime)
	}
	err = c.comparison.run(ctx, api, r)
	c.asker.Done(r, err)
	return err
}
