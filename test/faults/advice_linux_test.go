package faults

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/advice"
	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/test/kubeadm"
	"github.com/grapevine-mesh/grapevine/test/machine"
)

// end ends a fault. If it has an operator, that follows the advice.
func (c *cluster) end(t *testing.T, f fault) error {
	if !f.hasOperator() {
		return c.do(t.Context(), f.Heal...)
	}
	operator := f.Operator
	for _, text := range slices.Sorted(maps.Keys(f.After)) {
		byHand := func() error { return c.do(t.Context(), f.After[text]...) }
		operator.ByHand = append(operator.ByHand, kubeadm.Action{Text: text, Do: byHand})
	}
	isEnded := false
	defer func() { // also if waiting for the cause ends the test
		if !isEnded {
			c.repair(t.Context(), operator)
		}
	}()
	cause, err := c.causeOf(t, f)
	if err != nil {
		return err
	}
	err = c.FollowAdvice(t.Context(), cause.Next, operator, t.Logf)
	if err == nil && !callsForAny(cause.Next, operator.ByHand) {
		err = errors.New("no step calls for the repair of this fault")
	}
	isEnded = err == nil
	return err
}

// callsForAny reports whether one of the first steps leads to one of the actions, or none is needed.
func callsForAny(steps []advice.Step, actions []kubeadm.Action) bool {
	steps = steps[:min(len(steps), kubeadm.MaxSteps)]
	for _, action := range actions {
		if slices.ContainsFunc(steps, func(step advice.Step) bool { return strings.Contains(step.Text, action.Text) }) {
			return true
		}
	}
	return len(actions) == 0
}

// repair ends a fault that the advice has not ended, so that it does not disturb the next ones. It ignores errors,
// because some of this may have been done already.
func (c *cluster) repair(ctx context.Context, operator kubeadm.Operator) {
	for _, action := range operator.ByHand {
		_ = action.Do()
	}
	_ = machine.OnEach(c.Nodes, func(m *machine.Machine) error { return signalAll(ctx, m, "CONT") })
	_ = machine.TypeOnEach(ctx, c.Nodes, "sysctl -w net.ipv4.ip_forward=1; systemctl start containerd kubelet")
}

// causeOf returns the first cause. If the fault has an ID, it waits until that is the first.
func (c *cluster) causeOf(t *testing.T, f fault) (*diagnosis.Cause, error) {
	if f.ID == "" {
		return c.firstCause(t.Context())
	}
	status := c.Node(c.observer).Await(t, f.ID+" as the first cause", func(s *diagnosis.Status) bool { return f.isFirstOf(s.Causes) })
	t.Log(report.Text(status))
	return &status.Causes[0], nil
}

// firstCause returns what an operator reads first, and logs the whole status.
func (c *cluster) firstCause(ctx context.Context) (*diagnosis.Cause, error) {
	_, status, err := c.queryStatus(ctx, c.observer)
	if err != nil {
		return nil, err
	}
	if len(status.Causes) == 0 {
		return nil, errors.New("there is no advice, because no cause is known")
	}
	c.test.Logf("%s", report.Text(status))
	return &status.Causes[0], nil
}
