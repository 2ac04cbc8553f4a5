package smoke

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// undo ends a fault, and returns when its effects are over.
type undo func(context.Context) error

// clusterFault makes one step of a run critical and no other.
type clusterFault struct {
	// stage is when the fault is tested. Faults of one stage are injected at the same time, so each
	// has a node of its own.
	stage  int
	node   int // index of the node, which is the second one of the run
	inject func(context.Context, *real.Cluster, *real.Node) (undo, error)
	hooks  partHooks // shorten the time that the run waits for what will not happen

	wantStep    string
	wantPhrases []string // in the reason of the step
	wantNodes   []string
}

const faultStages = 4

var clusterFaults = map[string]clusterFault{
	"the kubelet is stopped": {
		stage: 0,
		node:  1,
		inject: func(_ context.Context, c *real.Cluster, n *real.Node) (undo, error) {
			restart := func(ctx context.Context) error {
				began := time.Now()
				return errors.Join(n.Kubelet.Start(), waitUntilReady(ctx, c, n, began))
			}
			return restart, n.Kubelet.Kill()
		},
		hooks: partHooks{
			StepSchedule: setPatience(longPatience / 3),
			StepStart:    setPatience(shortPatience),
		},
		wantStep:    StepStart,
		wantPhrases: []string{"the kubelet on node-1 has not accepted the pod"},
		wantNodes:   []string{"node-1"},
	},
	"the container runtime is stopped": {
		stage: 0,
		node:  2,
		inject: func(_ context.Context, c *real.Cluster, n *real.Node) (undo, error) {
			restart := func(ctx context.Context) error {
				return errors.Join(n.Containerd.Start(ctx), waitUntilReady(ctx, c, n, time.Now()))
			}
			return restart, n.Containerd.Kill()
		},
		hooks: partHooks{
			StepStart:   setPatience(longPatience / 3),
			StepRuntime: setPatience(shortPatience),
		},
		wantStep:    StepRuntime,
		wantPhrases: []string{"on node-2 ", "containerd.sock: connect: connection refused"},
		wantNodes:   []string{"node-2"},
	},
	"pods are cut off in one direction": {
		stage: 1,
		node:  1,
		inject: func(ctx context.Context, c *real.Cluster, n *real.Node) (undo, error) {
			return c.CutPods(ctx, c.Nodes[0], n)
		},
		hooks:       partHooks{StepRuntime: shortenClientTime},
		wantStep:    StepTCP,
		wantPhrases: []string{"from node-0 to node-1: the pod at ", "from node-1 to node-0: "},
		wantNodes:   []string{"node-0", "node-1"},
	},
	"the rules of kube-proxy are missing": {
		stage: 1,
		node:  2,
		inject: func(ctx context.Context, _ *real.Cluster, n *real.Node) (undo, error) {
			return n.ForgetServices(ctx)
		},
		hooks:       partHooks{StepRuntime: shortenClientTime},
		wantStep:    StepService,
		wantPhrases: []string{"from node-2: the service at its cluster address 10.0.0."},
		wantNodes:   []string{"node-2"},
	},
	"the scheduler is stopped": {
		stage: 2,
		node:  1,
		inject: func(_ context.Context, c *real.Cluster, _ *real.Node) (undo, error) {
			restart := func(ctx context.Context) error {
				// Otherwise the next scheduler would wait until the lease has expired.
				_, err := c.Kubectl(ctx, "", "--namespace=kube-system", "delete", "lease", "kube-scheduler")
				return errors.Join(err, c.Schedulers[0].Start(ctx))
			}
			return restart, c.Schedulers[0].Kill()
		},
		hooks: partHooks{
			StepAdmit:    setPatience(shortPatience),
			StepSchedule: setPatience(longPatience),
		},
		wantStep:    StepSchedule,
		wantPhrases: []string{"no scheduler has processed the pod"},
	},
	"DNS does not answer": {
		stage: 3,
		node:  1,
		inject: func(_ context.Context, c *real.Cluster, _ *real.Node) (undo, error) {
			restart := func(context.Context) error { return c.DNS.Start() }
			return restart, c.DNS.Stop()
		},
		hooks:       partHooks{StepRuntime: shortenClientTime},
		wantStep:    StepDNS,
		wantPhrases: []string{"from node-0: the name ", ".svc cannot be resolved by 10.0.0.10"},
		wantNodes:   []string{"node-0", "node-1"},
	},
}

func (c clusterTest) testFaults(t *testing.T) {
	for stage := range faultStages {
		t.Run(fmt.Sprint("stage ", stage), func(t *testing.T) {
			for name, fault := range clusterFaults {
				if fault.stage != stage {
					continue
				}
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					c.testFault(t, fault)
				})
			}
		})
	}
	expectSuccess(t, makeRun(t.Context(), t, c.admin, settingsFor("smoke-faults"), Options{}, nil))
	expectNoObjects(t, c.Cluster, "smoke-faults")
}

func (c clusterTest) testFault(t *testing.T, fault clusterFault) {
	node := c.Nodes[fault.node]
	undo, err := fault.inject(t.Context(), c.Cluster, node)
	try.Must(t, err)
	r := makeRun(t.Context(), t, c.admin, settingsFor("smoke-faults"), Options{Nodes: []string{"node-0", node.Name}}, fault.hooks)
	critical := slices.DeleteFunc(slices.Clone(r.Steps), func(s Step) bool { return s.Status != health.Critical })
	if len(critical) != 1 || critical[0].Name != fault.wantStep || !slices.Equal(slices.Sorted(slices.Values(critical[0].Nodes)), fault.wantNodes) {
		t.Errorf("critical are %+v, want %s on %v", critical, fault.wantStep, fault.wantNodes)
	}
	if !containsAll(r.Reason, fault.wantPhrases) {
		t.Errorf("the reason is %s, want %q", r.Reason, fault.wantPhrases)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	try.Must(t, undo(ctx))
}

// waitUntilReady waits until a kubelet has reported after some time that its node is ready, and the
// node has no taints.
func waitUntilReady(ctx context.Context, c *real.Cluster, n *real.Node, after time.Time) error {
	return try.Every(200*time.Millisecond).Wait(ctx, n.Name+" is ready", func(ctx context.Context) error {
		var node corev1.Node
		if err := c.APIServer.Get(ctx, "/api/v1/nodes/"+n.Name, &node); err != nil {
			return err
		}
		ready := kubestatus.ReadyCondition(&node)
		if ready.Status != corev1.ConditionTrue || !ready.LastHeartbeatTime.After(after) || len(node.Spec.Taints) > 0 {
			return fmt.Errorf("%s is not ready: %v, taints %v", n.Name, ready, node.Spec.Taints)
		}
		return nil
	})
}
