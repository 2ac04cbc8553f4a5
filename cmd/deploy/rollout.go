package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// These limits count from the last progress, so they do not depend on the size of the cluster.
const (
	patience = 5 * time.Minute
	// failurePatience lets the kubelet try a pod that has failed once more.
	failurePatience = 30 * time.Second
	// notReadyPatience is for nodes that report a problem. An agent starts without a pod network, but not without a runtime.
	notReadyPatience = time.Minute
)

// errNodeWentDown asks for another upgrade: the chart allows only for the nodes that are down when it is rendered.
var errNodeWentDown = errors.New("a node went down during the rollout: run make deploy again")

// rollOut applies the chart, waits for the agents of all nodes that are up, and returns those that run.
func (r *release) rollOut(ctx context.Context, image imageName) ([]agent, error) {
	before, _ := r.readAgents(ctx) // there are none at the first installation
	if _, err := r.upgrade(ctx, image.helmFlag()); err != nil {
		return nil, err
	}
	if err := r.restartFailed(ctx, before); err != nil {
		return nil, err
	}
	var progress progressLine
	var state rollout
	mostRunning := 0
	lastProgress := time.Now()
	err := wait.PollUntilContextCancel(ctx, pollInterval, false, func(ctx context.Context) (bool, error) {
		agents, err := r.readAgents(ctx)
		if err != nil && time.Since(lastProgress) > patience {
			return false, err
		}
		if err != nil {
			progress.show("  waiting: " + oneLine(err.Error()))
			return false, nil
		}
		state = newRollout(agents)
		progress.show(fmt.Sprintf("  %d of %d agents are ready", len(state.running), len(agents)))
		if len(state.running) > mostRunning {
			mostRunning = len(state.running)
			lastProgress = time.Now()
		}
		if hasNodeGoneDown(before, state.broken) && len(state.awaited) > 0 {
			return false, errNodeWentDown
		}
		return state.isComplete(time.Since(lastProgress), r.namespace)
	})
	if err != nil {
		return nil, err
	}
	for _, a := range state.broken {
		fmt.Printf("  %s is not ready, and its agent has not started\n", a.node.Name)
	}
	return state.running, nil
}

// restartFailed deletes pods that do not start, because the kubelet may wait minutes before it tries them again.
func (r *release) restartFailed(ctx context.Context, agents []agent) error {
	for _, a := range agents {
		if a.failure() == "" || a.isNodeDown() {
			continue
		}
		if err := r.cluster.remove(ctx, r.corePath("pods/"+a.pod.Name)); err != nil {
			return err
		}
	}
	return nil
}

func hasNodeGoneDown(before, broken []agent) bool {
	return slices.ContainsFunc(before, func(earlier agent) bool {
		return isReady(earlier.node) && slices.ContainsFunc(broken, func(a agent) bool { return a.node.Name == earlier.node.Name })
	})
}

// rollout has the agents by their state.
type rollout struct {
	running []agent
	awaited []agent // do not run yet, on nodes that are ready
	broken  []agent // do not run, on nodes that are not ready
}

func newRollout(agents []agent) rollout {
	var r rollout
	for _, a := range agents {
		switch {
		case a.isRunning():
			r.running = append(r.running, a)
		case isReady(a.node):
			r.awaited = append(r.awaited, a)
		default:
			r.broken = append(r.broken, a)
		}
	}
	return r
}

// isComplete reports whether there is nothing left to wait for. stalled is the time since the last progress.
func (r rollout) isComplete(stalled time.Duration, namespace string) (bool, error) {
	var names []string
	for _, a := range r.awaited {
		if failure := a.failure(); failure != "" && stalled > failurePatience {
			return false, fmt.Errorf("the agent on %s does not start: %s", a.node.Name, failure)
		}
		names = append(names, a.node.Name)
	}
	mayStillStart := slices.ContainsFunc(r.broken, func(a agent) bool { return !a.isNodeDown() })
	switch {
	case len(names) > 0 && stalled > patience:
		return false, fmt.Errorf("no new agent has started on %s: see kubectl -n %s describe daemonsets,pods -l %s", text.List(names, 3), namespace, agentLabel)
	case len(names) > 0:
		return false, nil
	case mayStillStart && stalled <= notReadyPatience:
		return false, nil
	case len(r.running) == 0:
		return false, errors.New("the chart is installed, but no agent runs, because no node is ready")
	}
	return true, nil
}

// awaitRemoval waits until the agents have stopped on all nodes that are ready.
func (r *release) awaitRemoval(ctx context.Context) error {
	tooLate := fmt.Errorf("the chart is removed, but not all agents have stopped: see kubectl -n %s get pods -l %s", r.namespace, agentLabel)
	return poll(ctx, patience, tooLate, func(ctx context.Context) (bool, error) {
		pods, err := r.podsByNode(ctx)
		if err != nil {
			return false, err
		}
		nodes, err := r.cluster.nodes(ctx)
		hasAgent := func(node corev1.Node) bool { return isReady(node) && pods[node.Name].Name != "" }
		return !slices.ContainsFunc(nodes, hasAgent), err
	})
}

// progressLine prints a line unless it is the same as the last one.
type progressLine struct{ last string }

func (p *progressLine) show(line string) {
	if line != p.last {
		fmt.Println(line)
	}
	p.last = line
}
