package smoke

import (
	"context"
	goruntime "runtime"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/containers"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// containerTest tests a container runtime on a host of its own.
type containerTest struct {
	options ContainerOptions
	host    *real.Host
	daemon  *real.Process
	bridge  string // shell pattern of the network interface that connects the containers
	// listObjects lists the containers, networks and images that runs have created.
	listObjects func() (string, error)
}

func TestDockerContainers(t *testing.T) {
	t.Parallel()
	host := real.NeedHost(t)
	binary := need.Program(t, "grapevine")
	dockerd := real.NeedDockerd(t, real.DockerdOptions{Host: host})
	c := &containerTest{
		options: ContainerOptions{Runtime: containers.Docker, Socket: dockerd.Socket, Files: nodefiles.Default(), Node: "n1", Binary: binary},
		host:    host,
		daemon:  dockerd.Process,
		bridge:  "br-*",
		listObjects: func() (string, error) {
			objects := ""
			for _, command := range []string{"ps --all --quiet", "network ls --quiet --filter=type=custom", "images --quiet"} {
				output, err := dockerd.Docker(t.Context(), strings.Fields(command)...)
				if err != nil {
					return "", err
				}
				objects += output
			}
			return objects, nil
		},
	}
	c.testRuntimeFaults(t)
}

func TestCRIContainers(t *testing.T) {
	t.Parallel()
	host := real.NeedHost(t)
	image := writeImage(t)
	containerd := real.NeedContainerd(t, real.ContainerdOptions{Host: host, PodCIDR: "10.99.0.0/24"})
	c := &containerTest{
		options: ContainerOptions{Runtime: containers.CRI, Socket: containerd.Socket, Files: nodefiles.Default(), Node: "n1"},
		host:    host,
		daemon:  containerd.Process,
		bridge:  "cni0",
		listObjects: func() (string, error) {
			return containerd.Ctr(t.Context(), "containers", "ls", "--quiet")
		},
	}
	r := c.makeQuietRun(t, longPatience)
	expectStep(t, r, StepImage, health.Critical, "has no image localhost/grapevine:1: load it with grapevine image")
	try.Must(t, containerd.Import(t.Context(), image))
	c.testRuntimeFaults(t)
}

// makeQuietRun makes one run in which nothing happens.
func (c *containerTest) makeQuietRun(t *testing.T, patience time.Duration) Report {
	t.Helper()
	return c.makeRunWithHook(t.Context(), t, patience, func(Step) {})
}

// makeRunWithFault makes runs until a step succeeds, each with more patience, and then calls fault.
// The run continues meanwhile.
func (c *containerTest) makeRunWithFault(ctx context.Context, t *testing.T, patience time.Duration, step string, fault func()) Report {
	t.Helper()
	for {
		called := false
		r := c.makeRunWithHook(ctx, t, patience, func(s Step) {
			if s.Name == step && s.Status == health.OK {
				called = true
				fault()
			}
		})
		if called {
			return r
		}
		patience *= 2
	}
}

func (c *containerTest) makeRunWithHook(ctx context.Context, t *testing.T, patience time.Duration, onStep func(Step)) Report {
	t.Helper()
	s := Default()
	s.Patience = patience
	s.Deadline = 4 * patience
	o := c.options
	o.OnStep = func(step Step) {
		t.Logf("%v %s %.2f s %s", step.Status, step.Name, step.Seconds, step.Reason)
		onStep(step)
	}
	r, err := RunContainers(ctx, s, o)
	try.Must(t, err)
	return r
}

func (c *containerTest) expectNothingLeft(t *testing.T, r Report) {
	t.Helper()
	objects, err := c.listObjects()
	if err != nil || objects != "" || len(r.Leftovers) > 0 {
		t.Errorf("left: %s %v, %v", objects, r.Leftovers, err)
	}
}

func (c *containerTest) testRuntimeFaults(t *testing.T) {
	r := c.makeQuietRun(t, longPatience)
	if r.Status != health.OK {
		t.Errorf("%v: %s", r.Status, r.Reason)
	}
	c.expectNothingLeft(t, r)

	r = c.makeRunWithFault(t.Context(), t, longPatience/3, StepServer, func() {
		_, err := c.host.Run(t.Context(), "/bin/sh", "-ec", "cd /sys/class/net; for i in "+c.bridge+"/brif/*; do ip link set ${i##*/} down; done")
		try.Must(t, err)
	})
	expectStep(t, r, StepContainerTCP, health.Critical, "between two containers: the server at ", "does not answer over TCP", "smoke server of run")
	c.expectNothingLeft(t, r)

	ctx, cancel := context.WithCancel(t.Context()) // as Ctrl-C does
	defer cancel()
	r = c.makeRunWithFault(ctx, t, longPatience, StepServer, cancel)
	expectStep(t, r, StepClient, health.Unknown, "interrupted")
	c.expectNothingLeft(t, r)

	r = c.makeRunWithFault(t.Context(), t, shortPatience, StepImage, func() { try.Must(t, c.daemon.Pause()) })
	expectStep(t, r, StepServer, health.Critical, "does not respond: it accepted a connection", "it was asked to start a server")
	expectStep(t, r, StepDelete, health.Unknown, "does not remove")
	try.Must(t, c.daemon.Resume())

	c.testKilledContainerRun(t)
}

// testKilledContainerRun kills a run. A later run removes what it has left, after its deadline.
func (c *containerTest) testKilledContainerRun(t *testing.T) {
	killed := make(chan struct{})
	go func() {
		defer close(killed)
		c.makeRunWithFault(t.Context(), t, shortPatience, StepClient, goruntime.Goexit)
	}()
	<-killed
	objects, err := c.listObjects()
	if err != nil || objects == "" {
		t.Errorf("a run that was killed has left %q, %v", objects, err)
	}
	for wait := 4 * shortPatience; objects != ""; wait = shortPatience {
		time.Sleep(wait)
		r := c.makeQuietRun(t, longPatience)
		if r.Status != health.OK {
			t.Errorf("%v: %s", r.Status, r.Reason)
		}
		objects, err = c.listObjects()
		try.Must(t, err)
	}
}

func TestNoRuntime(t *testing.T) {
	for _, runtime := range []string{containers.Docker, containers.CRI} {
		_, err := RunContainers(t.Context(), Default(), ContainerOptions{Runtime: runtime, Files: nodefiles.Files{Root: t.TempDir()}})
		if err == nil || !strings.Contains(err.Error(), "not on this node: none runs at /run/") {
			t.Errorf("%s: %v", runtime, err)
		}
	}
}
