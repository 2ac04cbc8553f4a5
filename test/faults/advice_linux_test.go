package faults

import (
	"context"
	"errors"
	"maps"
	"slices"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/advice"
	kind "github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/test/judge"
	"github.com/grapevine-mesh/grapevine/test/kubeadm"
	"github.com/grapevine-mesh/grapevine/test/machine"
)

// end ends a fault. If it has a cause, an operator follows the advice that the observer has given last.
func (c *cluster) end(t *testing.T, f fault, j *judge.Judge) error {
	ctx := t.Context()
	switch {
	case !f.Expect.HasCause():
		return c.do(ctx, f.Heal...)
	case f.testsReason:
		return c.tryAdvice(t, f, j)
	case j.Latest() == nil:
		c.repair(ctx, f)
		return errors.New("there is no advice, because the cause was never named")
	}
	err := c.followAdvice(t, f, j.Latest().Next)
	if err != nil {
		c.repair(ctx, f)
	}
	return err
}

// followAdvice fails if a printed command fails or blocks, or if the fault needs a repair that no step calls for.
func (c *cluster) followAdvice(t *testing.T, f fault, steps []advice.Step) error {
	isCalledFor := false
	byHand := func(s script) func() error {
		return func() error {
			isCalledFor = true
			return c.do(t.Context(), s...)
		}
	}
	operator := f.Operator
	if len(f.Heal) > 0 {
		operator.Repair = byHand(f.Heal)
	}
	for _, text := range slices.Sorted(maps.Keys(f.After)) {
		operator.ByHand = append(operator.ByHand, kubeadm.Action{Text: text, Do: byHand(f.After[text])})
	}
	err := c.FollowAdvice(t.Context(), steps, operator, t.Logf)
	needsRepair := len(f.Heal) > 0 || len(f.After) > 0
	if err == nil && needsRepair && !isCalledFor {
		return errors.New("no step calls for the repair of this fault")
	}
	return err
}

// tryAdvice types the command of step 1 if that step is right, and those that only look. Then it repairs the fault. Only a
// command that blocks is an error: others may need a word of the operator, or fail because of the fault.
func (c *cluster) tryAdvice(t *testing.T, f fault, j *judge.Judge) error {
	var steps []advice.Step
	if j.Latest() != nil {
		for i, step := range j.Latest().Next {
			isRightFirstStep := i == 0 && f.Expect.Step.IsFirstOf(j.Latest().Next)
			if isRightFirstStep || step.Action == kind.Look {
				steps = append(steps, step)
			}
		}
	}
	operator := kubeadm.Operator{Failures: []kubeadm.Failure{{}}}
	return errors.Join(c.FollowAdvice(t.Context(), steps, operator, t.Logf), c.do(t.Context(), f.Heal...))
}

// repair ends a fault that the advice has not ended, so that it does not disturb the next ones. It ignores errors,
// because some of this may have been done already.
func (c *cluster) repair(ctx context.Context, f fault) {
	_ = c.do(ctx, f.Heal...)
	for _, text := range slices.Sorted(maps.Keys(f.After)) {
		_ = c.do(ctx, f.After[text]...)
	}
	_ = machine.OnEach(c.Nodes, func(m *machine.Machine) error { return signalAll(ctx, m, "CONT") })
	_ = machine.TypeOnEach(ctx, c.Nodes, "sysctl -w net.ipv4.ip_forward=1; systemctl start containerd kubelet")
}
