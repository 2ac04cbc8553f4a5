package kubeadm

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/advice"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/test/machine"
)

// maxSteps is after how many of the printed steps a fault has to be gone.
const maxSteps = 3

// commandTimeout is when a printed command blocks. Deleting a pod that hangs takes its grace period of 30 s.
const commandTimeout = 75 * time.Second

// withoutEditor makes kubectl edit open its object and change nothing. Operator.Repair does what would be typed there.
const withoutEditor = "export KUBE_EDITOR=true; "

var errBlocks = errors.New("the command blocks")

// knownWords are the Operator.Words that every operator knows: where the agents are installed.
var knownWords = []string{"NAMESPACE", "kube-system"}

// Operator does what the status advises. What the commands leave open is in its fields.
type Operator struct {
	// Repair is done at the first step that undoes or fixes something, before its command. No further step is needed
	// then. It may be nil.
	Repair func() error `yaml:"-"`
	// ByHand are the parts of steps that are no printed command.
	ByHand []Action `yaml:"-"`
	// Words are what the operator inserts into printed commands: "ID", "the command that finds it".
	Words []string
	// Failures are the commands that may end with another code than 0. No command may block.
	Failures []Failure
	// Skips are parts of the texts of steps that do not apply.
	Skips []string
}

// Failure is a command that ends with an error, such as one that asks a server which is down.
type Failure struct {
	Command string // its beginning
	Output  string // a part of what it has to print then
}

// Action is what an operator does after a step with this text.
type Action struct {
	Text string // a part of it
	Do   func() error
}

// shell has the functions that the operator has defined in the shell of each node, as one step does for the next ones.
type shell map[string]string

// functionDefinition matches the beginning of a command that defines a function.
var functionDefinition = regexp.MustCompile(`^\w+\(\) \{.*?"\$@"; \}; `)

// FollowAdvice does the first steps, and logs what it types.
func (c *Cluster) FollowAdvice(ctx context.Context, steps []advice.Step, o Operator, logf func(format string, args ...any)) error {
	functions := make(shell)
	for _, step := range steps[:min(maxSteps, len(steps))] {
		if slices.ContainsFunc(o.Skips, func(part string) bool { return strings.Contains(step.Text, part) }) {
			continue
		}
		isRepair := step.Action == fault.Undo || step.Action == fault.Fix
		if isRepair && o.Repair != nil {
			logf("repaired by hand: %s", step.Text)
			o.ByHand = nil
			return errors.Join(o.Repair(), c.doStep(ctx, step, o, functions, logf))
		}
		if err := c.doStep(ctx, step, o, functions, logf); err != nil {
			return err
		}
	}
	return nil
}

func (c *Cluster) doStep(ctx context.Context, step advice.Step, o Operator, shell shell, logf func(format string, args ...any)) error {
	var errs []error
	for _, node := range c.placesOf(step) {
		command := strings.NewReplacer(slices.Concat(o.Words, knownWords)...).Replace(step.Command)
		output, err := typeWithin(ctx, node.Type, withoutEditor+shell[node.Name]+command, commandTimeout)
		shell[node.Name] += functionDefinition.FindString(command)
		logf("%s# %s\n%s", node.Name, command, output)
		isExpected := !errors.Is(err, errBlocks) && o.expectsFailure(command, output)
		if err != nil && !isExpected {
			errs = append(errs, err)
		}
	}
	for _, action := range o.ByHand {
		if strings.Contains(step.Text, action.Text) {
			logf("by hand: %s", step.Text)
			errs = append(errs, action.Do())
		}
	}
	return errors.Join(errs...)
}

// typeWithin ends a command after a limit, and returns errBlocks then.
func typeWithin(ctx context.Context, typeIn func(context.Context, string) (string, error), command string, limit time.Duration) (string, error) {
	began := time.Now()
	output, err := typeIn(ctx, fmt.Sprintf("timeout --kill-after=5 %g bash -c %s", limit.Seconds(), text.ShellQuote(command)))
	if err != nil && time.Since(began) >= limit { // the exit code may be that of a timeout within the command
		return output, fmt.Errorf("%w for more than %s: %w", errBlocks, limit, err)
	}
	return output, err
}

func (o Operator) expectsFailure(command, output string) bool {
	return slices.ContainsFunc(o.Failures, func(f Failure) bool {
		return strings.HasPrefix(command, f.Command) && strings.Contains(output, f.Output)
	})
}

// otherThan returns a worker that the fault of a node leaves alone.
func (c *Cluster) otherThan(name string) *machine.Machine {
	last := c.Nodes[len(c.Nodes)-1]
	if last.Name == name {
		return c.Nodes[1]
	}
	return last
}

// placesOf returns the nodes on which the command of a step is typed. Where only kubectl is needed, that is the
// control plane.
func (c *Cluster) placesOf(step advice.Step) []*machine.Machine {
	if step.Command == "" {
		return nil
	}
	place, _, _ := strings.Cut(step.Text, ": ")
	if other, found := strings.CutPrefix(place, "On another node than "); found {
		return []*machine.Machine{c.otherThan(other)}
	}
	words := strings.Fields(strings.ReplaceAll(place, ",", ""))
	var named []*machine.Machine
	for _, n := range c.Nodes {
		if words[0] == "On" && (slices.Contains(words, n.Name) || slices.Contains(words, n.Address)) {
			named = append(named, n)
		}
	}
	if len(named) == 0 {
		return c.Nodes[:1]
	}
	return named
}
