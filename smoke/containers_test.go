package smoke

import (
	"context"
	"encoding/json"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/containers"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// fakeRuntime is a container runtime whose containers end at once.
type fakeRuntime struct {
	problems   map[string]string // that the client finds, by step
	imageErr   error
	startErr   error
	statusErrs []error // of the first requests; the others succeed
	removeErr  error

	images  []*containers.Image // that it could have loaded
	started []containers.Spec
	removed bool
}

func (f *fakeRuntime) Path() string { return "/run/r.sock" }

func (f *fakeRuntime) Close() error { return nil }

func (f *fakeRuntime) Status(context.Context) ([]containers.Condition, error) {
	if len(f.statusErrs) == 0 {
		return nil, nil
	}
	err := f.statusErrs[0]
	f.statusErrs = f.statusErrs[1:]
	return nil, err
}

func (f *fakeRuntime) ExplainError(err error, _ time.Duration) containers.Failure {
	return containers.Failure{Status: health.Critical, Summary: "does not respond", Details: err.Error()}
}

func (f *fakeRuntime) Image(_ context.Context, name string, load *containers.Image) (string, error) {
	f.images = append(f.images, load)
	return name, f.imageErr
}

func (f *fakeRuntime) Start(_ context.Context, s containers.Spec) (*containers.Container, error) {
	if f.startErr != nil {
		return nil, f.startErr
	}
	f.started = append(f.started, s)
	return &containers.Container{Addr: netip.MustParseAddr("10.0.0.7")}, nil
}

func (f *fakeRuntime) Wait(context.Context, *containers.Container) error { return nil }

// Logs returns the report of the client that was started last.
func (f *fakeRuntime) Logs(context.Context, *containers.Container) (string, error) {
	var task Task
	variable := f.started[len(f.started)-1].Env[0]
	if err := json.Unmarshal([]byte(strings.TrimPrefix(variable, TaskVariable+"=")), &task); err != nil {
		return "", err
	}
	var report ClientReport
	for _, step := range task.Steps {
		report.Findings = append(report.Findings, Finding{Step: step, Problem: f.problems[step]})
	}
	log, err := json.Marshal(report)
	return string(log), err
}

// Remove returns what it has removed, and nothing when it is called again.
func (f *fakeRuntime) Remove(context.Context, string) ([]string, error) {
	if len(f.started) == 0 || f.removed {
		return nil, f.removeErr
	}
	f.removed = true
	return []string{"container s"}, f.removeErr
}

func TestContainerRun(t *testing.T) {
	for name, c := range map[string]struct {
		runtime    *fakeRuntime
		wantStep   string // that is not OK; empty: all are
		wantStatus health.Status
		wantReason string
	}{
		"success": {
			runtime: &fakeRuntime{},
		},
		"runtime is down": {
			runtime:    &fakeRuntime{statusErrs: []error{errors.New("timeout")}},
			wantStep:   StepAnswer,
			wantStatus: health.Critical,
			wantReason: "the container runtime at /run/r.sock does not respond: timeout",
		},
		"no image": {
			runtime:    &fakeRuntime{imageErr: &containers.NoImage{Reason: "load it"}},
			wantStep:   StepImage,
			wantStatus: health.Critical,
			wantReason: "load it",
		},
		"cannot start containers": {
			runtime:    &fakeRuntime{startErr: errors.New("no space left")},
			wantStep:   StepServer,
			wantStatus: health.Critical,
			wantReason: "the container runtime at /run/r.sock cannot start a server: no space left",
		},
		"hangs when it starts a container": {
			runtime:    &fakeRuntime{startErr: errors.New("timeout"), statusErrs: []error{nil, errors.New("timeout")}},
			wantStep:   StepServer,
			wantStatus: health.Critical,
			wantReason: "the container runtime at /run/r.sock does not respond: timeout (it was asked to start a server)",
		},
		"the kubelet removes the container": {
			runtime:    &fakeRuntime{startErr: containers.ErrInterrupted},
			wantStep:   StepServer,
			wantStatus: health.Unknown,
			wantReason: "the container was removed by someone else",
		},
		"no connection": {
			runtime:    &fakeRuntime{problems: map[string]string{StepTCP: "the pod at 10.0.0.7 does not answer"}},
			wantStep:   StepContainerTCP,
			wantStatus: health.Critical,
			wantReason: "between two containers: the server at 10.0.0.7 does not answer (the server wrote ",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newContainerRun(t.Context(), c.runtime, Default(), ContainerOptions{Runtime: containers.Docker, Node: "n1"})
			r.execute(t.Context())
			if c.wantStep == "" {
				expectSuccess(t, r.report)
				return
			}
			expectStep(t, r.report, c.wantStep, c.wantStatus, c.wantReason)
			if !strings.HasPrefix(r.report.Reason, c.wantStep+": ") {
				t.Errorf("%v: %s", r.report.Status, r.report.Reason)
			}
			if isRemoved := errors.Is(c.runtime.startErr, containers.ErrInterrupted); r.containerRemoved != isRemoved {
				t.Errorf("a container was removed: %v", r.containerRemoved)
			}
		})
	}
}

// TestContainerSpecs expects the client to reach the server, and CRI not to resolve names.
func TestContainerSpecs(t *testing.T) {
	for kind, wantSteps := range map[string][]string{
		containers.Docker: {StepTCP, StepUDP, StepDNS},
		containers.CRI:    {StepTCP, StepUDP},
	} {
		runtime := &fakeRuntime{}
		r := newContainerRun(t.Context(), runtime, Default(), ContainerOptions{Runtime: kind, Binary: "/grapevine"})
		r.execute(t.Context())
		expectSuccess(t, r.report)
		server := runtime.started[0]
		client := runtime.started[1]
		var task Task
		try.Must(t, json.Unmarshal([]byte(strings.TrimPrefix(client.Env[0], TaskVariable+"=")), &task))
		if server.Network != client.Network || task.Name != server.Name+"." || task.Peer.Addrs[0].String() != "10.0.0.7" || !slices.Equal(task.Steps, wantSteps) {
			t.Errorf("%s: server %+v, client %+v", kind, server, client)
		}
		if runtime.images[0].Binary != "/grapevine" || runtime.images[0].Owner.Name != r.report.Run {
			t.Errorf("%s: it could load %+v", kind, runtime.images[0])
		}
	}
}

func TestContainersAreNotRemoved(t *testing.T) {
	runtime := &fakeRuntime{removeErr: errors.New("busy")}
	s := Default()
	s.Patience = 50 * time.Millisecond
	r := newContainerRun(t.Context(), runtime, s, ContainerOptions{Runtime: containers.Docker})
	r.execute(t.Context())
	expectStep(t, r.report, StepDelete, health.Critical, "does not remove what the run has created: busy")
	if !slices.Equal(r.report.Leftovers, []string{"container s"}) {
		t.Errorf("leftovers are %v", r.report.Leftovers)
	}
}
