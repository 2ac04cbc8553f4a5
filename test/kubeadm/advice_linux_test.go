package kubeadm

import (
	"context"
	"errors"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/advice"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

func TestPrintedCommandsHaveATimeout(t *testing.T) {
	typeHere := func(ctx context.Context, command string) (string, error) {
		output, err := exec.CommandContext(ctx, "bash", "-c", command).CombinedOutput()
		return string(output), err
	}
	output, err := typeWithin(t.Context(), typeHere, `say() { echo "$@"; }; say 'a  b' $((1 + 1)); exit 124`, time.Hour)
	if output != "a  b 2\n" || err == nil || errors.Is(err, errBlocks) {
		t.Errorf("a command that fails: got %q and %v", output, err)
	}
	if _, err := typeWithin(t.Context(), typeHere, "sleep 3600 | cat", 50*time.Millisecond); !errors.Is(err, errBlocks) {
		t.Errorf("a command that blocks: got %v", err)
	}
}

func TestRepairEndsTheAdvice(t *testing.T) {
	var done []string
	do := func(name string) func() error {
		return func() error {
			done = append(done, name)
			return nil
		}
	}
	operator := Operator{Repair: do("repair"), ByHand: []Action{{Text: "Read", Do: do("read")}, {Text: "Restart", Do: do("restart")}}}
	steps := []advice.Step{{Action: fault.Look, Text: "Read the log"}, {Action: fault.Undo, Text: "Undo it"}, {Action: fault.Restart, Text: "Restart it"}}
	err := new(Cluster).FollowAdvice(t.Context(), steps, operator, t.Logf)
	if want := []string{"read", "repair"}; err != nil || !slices.Equal(done, want) {
		t.Errorf("got %q and %v, want %q", done, err, want)
	}
}
