package smoke

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/containers"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// WithoutCluster tells users what to do if there is no API server.
const WithoutCluster = "give another --kubeconfig, or use grapevine smoke --runtime=docker or --runtime=cri to test this node's container runtime alone"

// ContainerOptions select the container runtime that a run tests.
type ContainerOptions struct {
	Runtime string // containers.Docker or containers.CRI
	Socket  string // path on the node; if it is empty, containers.Find looks for it
	Files   nodefiles.Files
	Node    string
	Binary  string     // a static grapevine: if Docker has no image, the run loads one with this program and removes it
	OnStep  func(Step) // gets each step once, when its result is final; may be nil
}

// maxContainerRuns is how often RunContainers tries if the kubelet removes the containers.
const maxContainerRuns = 3

// RunContainers tests a container runtime of this node without Kubernetes: it starts a server
// and a client on one network. It removes them even if ctx ends early. The error wraps
// nodefiles.ErrAbsent if there is no such runtime. It uses only the settings Image, Deadline
// and Patience.
func RunContainers(ctx context.Context, s Settings, o ContainerOptions) (Report, error) {
	runtime, err := containers.Find(o.Runtime, o.Files, o.Socket)
	if err != nil {
		return Report{}, err
	}
	defer runtime.Close()
	for attempt := 1; ; attempt++ {
		r := newContainerRun(ctx, runtime, s, o)
		r.execute(ctx)
		if !r.containerRemoved || attempt == maxContainerRuns || ctx.Err() != nil {
			return r.report, nil
		}
	}
}

// connectionTest is a step that the client takes. In its task it has the name of the same step in a
// cluster.
type connectionTest struct{ step, taskStep string }

// containerRun is one run without Kubernetes.
type containerRun struct {
	stepRunner
	runtime containers.Runtime
	options ContainerOptions
	tests   []connectionTest
	key     string           // signs the requests between the containers
	owner   containers.Owner // marks everything that the run creates

	image            string // as the runtime calls it
	server           *containers.Container
	containerRemoved bool // someone else has removed a container of the run
}

func newContainerRun(ctx context.Context, runtime containers.Runtime, s Settings, o ContainerOptions) *containerRun {
	tests := []connectionTest{
		{step: StepContainerTCP, taskStep: StepTCP},
		{step: StepContainerUDP, taskStep: StepUDP},
	}
	if o.Runtime != containers.CRI { // which has no names for containers
		tests = append(tests, connectionTest{step: StepContainerName, taskStep: StepDNS})
	}
	steps := []string{StepAnswer, StepImage, StepServer, StepClient}
	for _, test := range tests {
		steps = append(steps, test.step)
	}
	steps = append(steps, StepDelete)

	id := randomHex(5)
	began := time.Now()
	return &containerRun{
		stepRunner: stepRunner{
			settings:  s,
			callerCtx: ctx,
			onStep:    o.OnStep,
			report: Report{
				Server: runtime.Path(),
				Run:    id,
				Began:  began,
				Nodes:  []string{o.Node},
				Steps:  unreachedSteps(steps),
			},
		},
		runtime: runtime,
		options: o,
		tests:   tests,
		key:     randomHex(32),
		owner:   containers.Owner{Name: id, Until: began.Add(s.Deadline + 5*time.Second)},
	}
}

func (r *containerRun) execute(ctx context.Context) {
	testCtx, cancel := context.WithTimeout(ctx, r.settings.Deadline-r.settings.Patience)
	defer cancel()
	if r.runStep(testCtx, StepAnswer, r.checkRuntime) {
		r.testRuntime(testCtx)
		r.removeContainers(context.WithoutCancel(ctx))
	}
	r.finish("two containers were created by " + r.runtimeTitle() + ", talked and are gone again")
}

// testRuntime runs the steps between StepAnswer and StepDelete up to the first that fails.
func (r *containerRun) testRuntime(ctx context.Context) {
	_ = r.runAction(ctx, StepImage, "find the image", r.findImage) &&
		r.runAction(ctx, StepServer, "start a server", r.startServerContainer) &&
		r.runAction(ctx, StepClient, "run a client", r.runClientContainer)
}

// runAction runs a step, and explains its error. description continues "cannot".
func (r *containerRun) runAction(ctx context.Context, step, description string, action func(context.Context) error) bool {
	defer r.announceSteps()
	return r.runStep(ctx, step, func(ctx context.Context) verdict {
		if err := action(ctx); err != nil {
			return r.explainActionError(ctx, description, err).onNodes(r.options.Node)
		}
		return verdict{}
	})
}

func (r *containerRun) explainActionError(ctx context.Context, description string, err error) verdict {
	r.containerRemoved = errors.Is(err, containers.ErrInterrupted)
	if v := r.checkRuntime(context.WithoutCancel(ctx)); !v.passed() {
		v.reason += " (it was asked to " + description + ")"
		return v
	}
	if noImage, ok := errors.AsType[*containers.NoImage](err); ok {
		return verdictf(health.Critical, "%s", noImage.Reason)
	}
	if r.containerRemoved {
		return verdictf(health.Unknown, "%s", containers.ShortenError(err))
	}
	return verdictf(health.Critical, "%s cannot %s: %s", r.runtimeTitle(), description, containers.ShortenError(err))
}

// checkRuntime judges whether the runtime responds at all.
func (r *containerRun) checkRuntime(ctx context.Context) verdict {
	ctx, cancel := context.WithTimeout(ctx, firstAnswerTimeout)
	defer cancel()
	began := time.Now()
	_, err := r.runtime.Status(ctx)
	if err == nil {
		return verdict{}
	}
	failure := r.runtime.ExplainError(err, time.Since(began))
	return verdictf(failure.Status, "%s %s", r.runtimeTitle(), failure).onNodes(r.options.Node)
}

func (r *containerRun) runtimeTitle() string { return "the container runtime at " + r.runtime.Path() }

// findImage looks for the image, and loads one if that is possible. First it removes what runs have
// left that were killed; if that fails, the next run tries again.
func (r *containerRun) findImage(ctx context.Context) error {
	r.report.RemovedOld, _ = r.runtime.Remove(ctx, r.report.Run)
	var fallback *containers.Image
	if r.options.Binary != "" && containers.IsDefaultImage(r.settings.Image) {
		fallback = &containers.Image{
			Names:  []string{containers.Repository + ":run-" + r.report.Run},
			Binary: r.options.Binary,
			Owner:  &r.owner,
		}
	}
	var err error
	r.image, err = containers.FindImage(ctx, r.runtime, r.settings.Image, fallback)
	return err
}

// The node names of the two containers in their tasks. The names of the containers end with them.
const (
	serverNode = "a"
	clientNode = "b"
)

// startServerContainer starts the server, which runs until the deadline.
func (r *containerRun) startServerContainer(ctx context.Context) error {
	task := r.newTask(serverNode, r.settings.Deadline)
	server, err := r.runtime.Start(ctx, r.containerSpec(roleServer, task))
	if err != nil {
		return err
	}
	if !server.Addr.IsValid() {
		return errors.New("it has no address on its network")
	}
	r.server = server
	return nil
}

// runClientContainer runs a client until it ends, and judges what it has found.
func (r *containerRun) runClientContainer(ctx context.Context) error {
	task := r.newTask(clientNode, r.settings.Patience/3) // the rest of the time is for starting the container
	task.Peer = Peer{Node: serverNode, Addrs: []netip.Addr{r.server.Addr}}
	task.Service = netip.AddrPortFrom(r.server.Addr, echoPort)
	task.Name = r.containerName(serverNode) + "."
	for _, test := range r.tests {
		task.Steps = append(task.Steps, test.taskStep)
	}
	client, err := r.runtime.Start(ctx, r.containerSpec(roleClient, task))
	if err != nil {
		return err
	}
	if err := r.runtime.Wait(ctx, client); err != nil {
		return err
	}
	clientLog, err := r.runtime.Logs(ctx, client)
	var report ClientReport
	if err := errors.Join(err, json.Unmarshal([]byte(clientLog), &report)); err != nil {
		return fmt.Errorf("reading what the client wrote, %q: %w", text.Clip(clientLog, 100), err)
	}
	serverLog, _ := r.runtime.Logs(ctx, r.server) // only helps to explain a failure
	r.judgeClient(&report, serverLog)
	return nil
}

func (r *containerRun) newTask(node string, limit time.Duration) Task {
	return Task{
		Key:        r.key,
		Run:        r.report.Run,
		Node:       node,
		Seconds:    limit.Seconds(),
		EndSandbox: r.options.Runtime == containers.CRI,
	}
}

func (r *containerRun) networkName() string { return "grapevine-smoke-" + r.report.Run }

func (r *containerRun) containerName(node string) string { return r.networkName() + "-" + node }

func (r *containerRun) containerSpec(role string, task Task) containers.Spec {
	return containers.Spec{
		Owner:   r.owner,
		Name:    r.containerName(task.Node),
		Image:   r.image,
		Command: []string{"/grapevine", "smoke-pod", role},
		Env:     []string{TaskVariable + "=" + task.encode()},
		Network: r.networkName(),
	}
}

// judgeClient records the steps that the client has taken.
func (r *containerRun) judgeClient(report *ClientReport, serverLog string) {
	longest := 0.0
	for _, test := range r.tests {
		finding := report.finding(test.taskStep)
		r.recordStep(test.step, finding.Seconds, r.judgeConnection(finding, serverLog))
		longest = max(longest, finding.Seconds)
	}
	// StepClient waits for the client to end, so its time includes these steps.
	r.subtractTime(StepClient, longest)
}

func (r *containerRun) judgeConnection(f Finding, serverLog string) verdict {
	if f.Problem == "" {
		return verdict{}
	}
	status := health.Critical
	if f.Partial {
		status = health.Warning
	}
	problem := strings.ReplaceAll(text.Clip(f.Problem, 300), "the pod at", "the server at")
	return verdictf(status, "between two containers: %s (the server wrote %q)", problem, text.Clip(serverLog, 100)).onNodes(r.options.Node)
}

// removeContainers removes what the run has created.
func (r *containerRun) removeContainers(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, r.settings.Patience)
	defer cancel()
	began := time.Now()
	v := r.retryRemoval(ctx)
	r.recordStep(StepDelete, time.Since(began).Seconds(), v.onNodes(r.options.Node))
}

// retryRemoval repeats its requests until the runtime lists nothing of the run.
func (r *containerRun) retryRemoval(ctx context.Context) verdict {
	for {
		removed, err := r.runtime.Remove(ctx, r.report.Run)
		if len(removed) > 0 || err == nil {
			r.report.Leftovers = removed
		}
		if len(removed) == 0 && err == nil {
			return verdict{}
		}
		if err != nil && ctx.Err() != nil {
			return verdictf(health.Critical, "%s does not remove what the run has created: %s; the containers end at the deadline, and the next run removes them",
				r.runtimeTitle(), containers.ShortenError(err))
		}
		time.Sleep(100 * time.Millisecond)
	}
}
