package faults

import (
	"context"
	"errors"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/test/kubeadm"
	"github.com/grapevine-mesh/grapevine/test/machine"
)

// after returns what an operator does by hand after the step with this text.
func after(text string, do func() error) []kubeadm.Action {
	return []kubeadm.Action{{Text: text, Do: func(context.Context, *kubeadm.Cluster) error { return do() }}}
}

// end ends a fault. If it has a cause, an operator follows the advice.
func (c *cluster) end(t *testing.T, f fault) error {
	if f.heal != nil {
		return f.heal()
	}
	if len(f.cause) == 0 {
		return nil
	}
	err := c.followAdvice(t, f.by)
	if err != nil { // the fault must not disturb the next ones
		c.RepairByHand(t.Context(), f.by)
		_ = machine.OnEach(c.Nodes, func(m *machine.Machine) error { return signalAll(t.Context(), m, "CONT") })
	}
	return err
}

func (c *cluster) followAdvice(t *testing.T, o kubeadm.Operator) error {
	cause, err := c.firstCause(t.Context())
	if err != nil {
		return err
	}
	return c.FollowAdvice(t.Context(), cause.Next, o, t.Logf)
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
	c.logf("%s", status.Text())
	return &status.Causes[0], nil
}
