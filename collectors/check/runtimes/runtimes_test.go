package runtimes

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/containers"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodepods"
	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type settings struct {
	Settings
	kind, socket string
}

func (s *settings) Start(env *check.Env) (check.Run, error) {
	return s.StartRuntimes(env, NewMetrics(s.kind), check.Path(s.socket))
}

// start starts a check whose canary is due in each run.
func start(t *testing.T, kind, socket, mode string, timeout time.Duration) *checktest.Checker {
	t.Helper()
	s := &settings{Defaults(), kind, socket}
	s.Timing = check.Every(5*time.Minute, timeout)
	s.Canary.Mode = mode
	s.Thresholds = Thresholds{}
	c := checktest.Start(t, s, checktest.Env())
	now := time.Now()
	c.Now = func() time.Time {
		now = now.Add(time.Hour)
		return now
	}
	return c
}

// importImage loads an image of a program that exits with code 0 when it has arguments.
func importImage(t *testing.T, load func(context.Context, string) error) {
	t.Helper()
	program, err := real.StaticProgram(t.Context())
	try.Must(t, err)
	binary := filepath.Join(t.TempDir(), "grapevine")
	archive := filepath.Join(t.TempDir(), "image.tar")
	try.Must(t, os.WriteFile(binary, program, 0o755))
	f, err := os.Create(archive)
	try.Must(t, err)
	try.Must(t, containers.Image{Names: []string{containers.DefaultImage}, Binary: binary}.Write(f))
	try.Must(t, f.Close())
	try.Must(t, load(t.Context(), archive))
}

// writeFailingRunc writes an OCI runtime that fails while the file broken exists.
func writeFailingRunc(t *testing.T, host *real.Host) (runc, broken string) {
	runc = filepath.Join(host.Dir, "runc")
	broken = filepath.Join(host.Dir, "broken")
	try.Must(t, os.WriteFile(runc, []byte("#!/bin/sh\nif [ -e "+broken+" ]; then echo 'runc: cannot allocate memory' >&2; exit 1; fi\nexec runc \"$@\"\n"), 0o755))
	return runc, broken
}

// testFaults tests a runtime that has the image: containers fail, it hangs, and it is down.
func testFaults(t *testing.T, kind, socket, broken string, daemon *real.Process) {
	t.Helper()
	c := start(t, kind, socket, "auto", time.Minute)
	c.Healthy(t).Has(1, "canary_success", socket)
	try.Must(t, os.WriteFile(broken, nil, 0o600))
	got := c.Run(t)
	got.Expect(socket, health.Critical, "cannot run a container: ", "did not terminate successfully")
	got.Has(0, "canary_success", socket)
	try.Must(t, os.Remove(broken))
	c.Healthy(t)

	// A runtime that hangs is not reported as down, neither with an open connection nor without one.
	try.Must(t, daemon.Pause())
	for _, c := range []*checktest.Checker{c, start(t, kind, socket, "auto", time.Minute)} {
		c.Timeout = 4 * time.Second
		got := c.Until(t, "it hangs", func(s checktest.Seen) bool {
			up, _ := s.Value("up", socket) // not all of its threads may have stopped
			return up == 0
		})
		got.Expect(socket, health.Critical, "does not respond: it accepted a connection, but sent no answer within")
	}
	try.Must(t, daemon.Resume())
	c.Timeout = time.Minute
	c.Healthy(t)
	try.Must(t, daemon.Kill())
	start(t, kind, socket, "auto", 4*time.Second).Run(t).Expect(socket, health.Critical, "is down: nothing listens on its socket (connection refused)")
}

func TestDocker(t *testing.T) {
	t.Parallel()
	host := real.NeedHost(t)
	runc, broken := writeFailingRunc(t, host)
	data := filepath.Join(host.Dir, "docker", "data")
	_, err := host.Run(t.Context(), "/bin/sh", "-ec", "mkdir -p "+data+" && mount -t tmpfs -o size=400m small "+data)
	try.Must(t, err)
	daemon := real.NeedDockerd(t, real.DockerdOptions{Host: host, Runtime: runc})
	got := start(t, containers.Docker, daemon.Socket, "auto", time.Minute).Run(t)
	got.Expect(daemon.Socket, health.OK, "not tested with a container: Docker has no image localhost/grapevine:1")

	// The agent loads an image with its own binary. Later canaries use it, too.
	config := filepath.Join(t.TempDir(), "config.yaml")
	try.Must(t, os.WriteFile(config, fmt.Appendf(nil, "checks: {docker: {socket: %q, interval: 5m, timeout: 2m, canary: {mode: always}, thresholds: {latency: {warning: 1m}, canary: {warning: 1m}}}}\n", daemon.Socket), 0o600))
	if out, err := exec.CommandContext(t.Context(), need.Program(t, "grapevine"), "check", "docker", "--config.file="+config).CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
	for args, want := range map[string]string{"images --format={{.Repository}}:{{.Tag}}": "localhost/grapevine:1\n", "ps --all --quiet": ""} {
		if out, err := daemon.Docker(t.Context(), strings.Fields(args)...); err != nil || out != want {
			t.Errorf("%s: %q, %v", args, out, err)
		}
	}

	_, _ = host.Run(t.Context(), "dd", "if=/dev/zero", "of="+filepath.Join(data, "filler"), "bs=1M") // until the disk is full
	_, _ = host.Run(t.Context(), "dd", "if=/dev/zero", "of="+filepath.Join(data, "filler2"), "bs=512")
	full := start(t, containers.Docker, daemon.Socket, "auto", time.Minute).Run(t).Expect(daemon.Socket, health.Critical, "cannot run a container: ", "no space left on device")
	if len(full.Findings) != 1 || len(full.Findings[0].Blamed) != 1 {
		t.Errorf("it does not blame the disk: %+v", full)
	}
	_, err = host.Run(t.Context(), "rm", filepath.Join(data, "filler"), filepath.Join(data, "filler2"))
	try.Must(t, err)
	testFaults(t, containers.Docker, daemon.Socket, broken, daemon.Process)
}

func TestContainerd(t *testing.T) {
	t.Parallel()
	host := real.NeedHost(t)
	runc, broken := writeFailingRunc(t, host)
	daemon := real.NeedContainerd(t, real.ContainerdOptions{Host: host, PodCIDR: "10.99.0.0/24", Runtime: runc})
	socket := daemon.Socket
	start(t, containers.CRI, socket, "auto", time.Minute).Healthy(t).Expect(socket, health.OK, "not tested with a container: the runtime has no image")
	start(t, containers.CRI, socket, "always", time.Minute).Run(t).Expect(socket, health.Unknown, "cannot be tested with a container: the runtime has no image", "grapevine image")

	importImage(t, daemon.Import)
	c := start(t, containers.CRI, socket, "auto", time.Minute)
	c.Healthy(t).Has(1, "condition", socket, "NetworkReady")
	if out, err := daemon.Ctr(t.Context(), "containers", "ls", "-q"); err != nil || strings.TrimSpace(out) != "" {
		t.Errorf("containers left: %q, %v", out, err)
	}
	try.Must(t, os.Remove(filepath.Join(daemon.CNIDir, "10-pods.conflist")))
	got := c.Await(t, socket, health.Critical, "has no network for pods: NetworkPluginNotReady", "cni plugin not initialized")
	got.Has(1, "canary_success", socket) // it does not need one
	try.Must(t, daemon.ConfigureNetwork("10.99.0.0/24"))
	testFaults(t, containers.CRI, socket, broken, daemon.Process)
}

// Another program or an old version may listen on the socket.
func TestBadResponses(t *testing.T) {
	const http = "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Type: application/json\r\n"
	for name, test := range map[string]struct{ answer, want string }{
		"no answer":        {"", "does not respond: "},
		"another protocol": {"220 mail.example.org ESMTP\r\n", "returns an error: "},
		"HTML":             {http + "\r\n<html>", "returns an error: "},
		"too long":         {http + "\r\n\"" + strings.Repeat("a", 17<<20), "too large"},
		"half an answer":   {http + "Content-Length: 100\r\n\r\n{", "returns an error: "},
		"an old version":   {strings.Replace(http, "200 OK", "400 Bad", 1) + "\r\n" + `{"message": "client version is too new"}`, "is too old: client version is too new"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()                      // most wait for a timeout
			dir, err := os.MkdirTemp("", "s") //nolint:usetesting // the path of a socket is short
			try.Must(t, err)
			defer os.RemoveAll(dir)
			socket := filepath.Join(dir, "s")
			l, err := net.Listen("unix", socket)
			try.Must(t, err)
			defer l.Close()
			go func() {
				for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
					defer conn.Close()
					if _, _ = conn.Read(make([]byte, 1000)); test.answer != "" {
						_, _ = conn.Write([]byte(test.answer))
						_ = conn.Close()
					}
				}
			}()
			for kind, want := range map[string]string{containers.Docker: test.want, containers.CRI: "does not respond: "} {
				timeout := time.Minute
				if strings.HasPrefix(want, "does not respond") {
					timeout = 2 * time.Second // all of it passes
				}
				v := start(t, kind, socket, "auto", timeout).Run(t).Verdict(socket)
				if v.Status == health.OK || !strings.Contains(v.Reason, want) {
					t.Errorf("%s: %v: %s; want %q", kind, v.Status, v.Reason, want)
				}
			}
		})
	}
}

// fakeRuntime is a runtime whose containers end with the given errors.
type fakeRuntime struct {
	containers.Runtime
	ends  []error       // one for each container
	slow  chan struct{} // if it is not nil, containers run until it is closed
	takes time.Duration // how long each container runs at least
	tried int           // number of containers that were run
}

func (s *fakeRuntime) Path() string                                           { return "s" }
func (s *fakeRuntime) Close() error                                           { return nil }
func (s *fakeRuntime) Status(context.Context) ([]containers.Condition, error) { return nil, nil }
func (s *fakeRuntime) Image(context.Context, string, *containers.Image) (string, error) {
	return "", nil
}
func (s *fakeRuntime) Remove(context.Context, string) ([]string, error) { return nil, nil }
func (s *fakeRuntime) Start(context.Context, containers.Spec) (*containers.Container, error) {
	return nil, nil
}

func (s *fakeRuntime) Wait(context.Context, *containers.Container) error {
	if s.slow != nil {
		<-s.slow
	}
	time.Sleep(s.takes)
	s.tried++
	end := s.ends[0]
	s.ends = s.ends[1:]
	return end
}

// startFake starts a check of a fake runtime, with the default settings.
func startFake(t *testing.T, fake *fakeRuntime) (*checktest.Checker, *checkedRuntime) {
	runtime := &checkedRuntime{Runtime: fake, settings: new(Defaults()), metrics: NewMetrics(containers.Docker), stopped: t.Context()}
	run := func(ctx context.Context, r *check.Report) error {
		runtime.check(ctx, r, false)
		return nil
	}
	return checktest.Of(run, 2*time.Second), runtime
}

func TestCanarySchedule(t *testing.T) {
	broken := errors.New("broken")
	removed := containers.ErrInterrupted
	fake := &fakeRuntime{}
	c, runtime := startFake(t, fake)
	now := time.Now()
	c.Now = func() time.Time { return now }
	for _, step := range []struct {
		after  time.Duration
		ends   []error // none: it is not due
		status health.Status
		reason string
	}{
		{0, []error{nil}, health.OK, ""},
		{4 * time.Minute, nil, health.OK, ""},
		{2 * time.Minute, []error{broken}, health.Critical, "cannot run a container: broken"},
		{2 * time.Second, []error{broken}, health.Critical, "cannot run a container: broken"}, // at once, because the first failure may have been an accident
		{2 * time.Second, nil, health.Critical, "cannot run a container: broken"},
		{time.Minute, []error{removed, removed, nil}, health.OK, ""},
		{6 * time.Minute, []error{removed, removed, removed, removed}, health.OK, "not tested with a container: the container was removed by someone else"},
	} {
		now = now.Add(step.after)
		fake.ends = step.ends
		fake.tried = 0
		c.Run(t).Expect("s", step.status, step.reason)
		if fake.tried != len(step.ends) {
			t.Errorf("%d canaries, want %d", fake.tried, len(step.ends))
		}
	}

	now = now.Add(6 * time.Minute)
	lost := errors.New(`creating a sandbox: failed to get sandbox image "registry.k8s.io/pause:3.10": no such host`)
	fake.ends = []error{lost, lost}
	if got := c.Run(t).Expect("s", health.Critical, "failed to get sandbox image"); got.Form != fault.NoPodImage {
		t.Errorf("form %q", got.Form)
	}

	// A canary that takes longer than a run is judged by a later run.
	runtime.lastCanary.Store(nil)
	fake.slow = make(chan struct{})
	fake.ends = []error{broken}
	running := c.Run(t)
	running.Expect("s", health.OK, "its first test container is still running")
	if !running.Pending {
		t.Error("grapevine check would not wait for the test container")
	}
	runtime.settings.Thresholds.Canary.Warning = time.Nanosecond
	c.Run(t).Expect("s", health.Warning, "has not finished a container after")
	close(fake.slow)
	c.Await(t, "s", health.Critical)
}

// A slow canary is repeated like one that has failed. Else one busy moment would be a warning for the whole interval.
func TestSlowCanaryIsRepeated(t *testing.T) {
	fake := &fakeRuntime{takes: 20 * time.Millisecond}
	c, runtime := startFake(t, fake)
	now := time.Now()
	c.Now = func() time.Time { return now }
	for i, step := range []struct {
		after    time.Duration
		limit    time.Duration
		canaries int
		status   health.Status
	}{
		{0, fake.takes, 1, health.Warning},
		{2 * time.Second, fake.takes, 1, health.Warning},
		{2 * time.Second, fake.takes, 0, health.Warning},
		{time.Minute, time.Hour, 1, health.OK},
		{4 * time.Minute, time.Hour, 0, health.OK},
	} {
		now = now.Add(step.after)
		runtime.settings.Thresholds.Canary.Warning = step.limit
		fake.ends = []error{nil}
		fake.tried = 0
		c.Run(t).Expect("s", step.status)
		if fake.tried != step.canaries {
			t.Errorf("run %d: %d canaries, want %d", i+1, fake.tried, step.canaries)
		}
	}
}

// A runtime that hangs has to be found within 15 s.
func TestHangIsFoundInTime(t *testing.T) {
	s := Defaults().Timing
	if found := s.Interval + time.Duration(s.FailureThreshold)*s.Timeout; found > 15*time.Second {
		t.Errorf("after %v", found)
	}
}

func TestWaitingPodsBringCanaryForward(t *testing.T) {
	c, runtime := startFake(t, &fakeRuntime{ends: []error{nil, errors.New("expected cgroupsPath to be of format")}})
	runtime.pods = &nodepods.Index{}
	now := time.Now()
	c.Now = func() time.Time { return now }
	c.Run(t).Expect("s", health.OK)
	runtime.pods.RecordStall()
	c.Run(t).Expect("s", health.OK)
	now = now.Add(minCanaryPause)
	if got := c.Run(t).Expect("s", health.Critical); got.Form != fault.CgroupDriver {
		t.Errorf("form %q", got.Form)
	}
}
