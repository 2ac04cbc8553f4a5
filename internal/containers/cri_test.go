package containers

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	criv1 "k8s.io/cri-api/pkg/apis/runtime/v1"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// fakeCRI is a runtime that runs nothing. Its containers end at once.
type fakeCRI struct {
	criv1.UnimplementedRuntimeServiceServer
	criv1.UnimplementedImageServiceServer

	// What the runtime answers.

	conditions   []*criv1.RuntimeCondition
	info         map[string]string   // of a verbose status
	cgroupDriver *criv1.CgroupDriver // nil: it does not know this request, as before containerd 2
	images       map[string]string   // IDs by name
	exitCode     int32               // of all containers
	failures     map[string]error    // by method
	sandboxState criv1.PodSandboxState
	sandboxes    []*criv1.PodSandbox

	// What it was asked for.

	mu               sync.Mutex
	createdSandbox   *criv1.PodSandboxConfig
	createdContainer *criv1.ContainerConfig
	removed          []string
}

// startFakeCRI serves the runtime on a socket of a node.
func startFakeCRI(t *testing.T, fake *fakeCRI) (Runtime, nodefiles.Files) {
	t.Helper()
	const path = "/run/r.sock"
	files := tempNode(t)
	server := grpc.NewServer()
	criv1.RegisterRuntimeServiceServer(server, fake)
	criv1.RegisterImageServiceServer(server, fake)
	listener := listen(t, files, path)
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) })
	t.Cleanup(func() {
		server.Stop()
		serving.Wait()
	})
	return findRuntime(t, CRI, files, path), files
}

func (f *fakeCRI) Status(_ context.Context, r *criv1.StatusRequest) (*criv1.StatusResponse, error) {
	response := &criv1.StatusResponse{Status: &criv1.RuntimeStatus{Conditions: f.conditions}}
	if r.GetVerbose() {
		response.Info = f.info
	}
	return response, f.failures["Status"]
}

func (f *fakeCRI) RuntimeConfig(context.Context, *criv1.RuntimeConfigRequest) (*criv1.RuntimeConfigResponse, error) {
	if f.cgroupDriver == nil {
		return nil, status.Error(codes.Unimplemented, "unknown method")
	}
	return &criv1.RuntimeConfigResponse{Linux: &criv1.LinuxRuntimeConfiguration{CgroupDriver: *f.cgroupDriver}}, nil
}

func (f *fakeCRI) ImageStatus(_ context.Context, r *criv1.ImageStatusRequest) (*criv1.ImageStatusResponse, error) {
	if err := f.failures["ImageStatus"]; err != nil {
		return nil, err
	}
	id := f.images[r.GetImage().GetImage()]
	if id == "" {
		return &criv1.ImageStatusResponse{}, nil
	}
	return &criv1.ImageStatusResponse{Image: &criv1.Image{Id: id}}, nil
}

func (f *fakeCRI) RunPodSandbox(_ context.Context, r *criv1.RunPodSandboxRequest) (*criv1.RunPodSandboxResponse, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.createdSandbox = r.GetConfig()
	return &criv1.RunPodSandboxResponse{PodSandboxId: "sandbox-1"}, f.failures["RunPodSandbox"]
}

func (f *fakeCRI) CreateContainer(_ context.Context, r *criv1.CreateContainerRequest) (*criv1.CreateContainerResponse, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.createdContainer = r.GetConfig()
	return &criv1.CreateContainerResponse{ContainerId: "container-1"}, f.failures["CreateContainer"]
}

func (f *fakeCRI) StartContainer(context.Context, *criv1.StartContainerRequest) (*criv1.StartContainerResponse, error) {
	return &criv1.StartContainerResponse{}, f.failures["StartContainer"]
}

func (f *fakeCRI) PodSandboxStatus(context.Context, *criv1.PodSandboxStatusRequest) (*criv1.PodSandboxStatusResponse, error) {
	if err := f.failures["PodSandboxStatus"]; err != nil {
		return nil, err
	}
	return &criv1.PodSandboxStatusResponse{Status: &criv1.PodSandboxStatus{
		State:   f.sandboxState,
		Network: &criv1.PodSandboxNetworkStatus{Ip: "10.0.0.7"},
	}}, nil
}

func (f *fakeCRI) ContainerStatus(context.Context, *criv1.ContainerStatusRequest) (*criv1.ContainerStatusResponse, error) {
	return &criv1.ContainerStatusResponse{Status: &criv1.ContainerStatus{
		State:    criv1.ContainerState_CONTAINER_EXITED,
		ExitCode: f.exitCode,
		Reason:   "Error",
	}}, f.failures["ContainerStatus"]
}

func (f *fakeCRI) ListPodSandbox(context.Context, *criv1.ListPodSandboxRequest) (*criv1.ListPodSandboxResponse, error) {
	return &criv1.ListPodSandboxResponse{Items: f.sandboxes}, f.failures["ListPodSandbox"]
}

func (f *fakeCRI) StopPodSandbox(context.Context, *criv1.StopPodSandboxRequest) (*criv1.StopPodSandboxResponse, error) {
	return &criv1.StopPodSandboxResponse{}, f.failures["StopPodSandbox"]
}

func (f *fakeCRI) RemovePodSandbox(_ context.Context, r *criv1.RemovePodSandboxRequest) (*criv1.RemovePodSandboxResponse, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.removed = append(f.removed, r.GetPodSandboxId())
	return &criv1.RemovePodSandboxResponse{}, nil
}

func TestCRIStatus(t *testing.T) {
	runtime, _ := startFakeCRI(t, &fakeCRI{conditions: []*criv1.RuntimeCondition{
		{Type: criv1.RuntimeReady, Status: true},
		{Type: criv1.NetworkReady, Reason: "NetworkPluginNotReady", Message: "cni plugin not initialized"},
		{Type: "ContainerdHasNoDeprecationWarnings"},
	}})
	got, err := runtime.Status(t.Context())
	try.Must(t, err)
	want := []Condition{
		{Type: "RuntimeReady", Met: true},
		{Type: "NetworkReady", Reason: "NetworkPluginNotReady: cni plugin not initialized"},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestCRIStatusFails(t *testing.T) {
	runtime, _ := startFakeCRI(t, &fakeCRI{failures: map[string]error{"Status": status.Error(codes.Unimplemented, "unknown service")}})
	_, err := runtime.Status(t.Context())
	failure := runtime.ExplainError(err, time.Second)
	reason := failure.String()
	known := failure.Status == health.Critical
	if want := "returns an error: CRI v1 is disabled in its configuration, or failed to load: unknown service"; reason != want || !known {
		t.Errorf("%s, %v", reason, known)
	}
}

func TestCRIImage(t *testing.T) {
	runtime, _ := startFakeCRI(t, &fakeCRI{images: map[string]string{DefaultImage: "sha256:1"}})
	id, err := runtime.Image(t.Context(), DefaultImage, nil)
	if err != nil || id != "sha256:1" {
		t.Errorf("%s, %v", id, err)
	}
	_, err = runtime.Image(t.Context(), "missing", nil)
	expectError(t, err, "the runtime has no image missing: load it with grapevine image --name=missing | ctr -a /run/r.sock")
	if !isNoImage(err) {
		t.Errorf("%T", err)
	}

	runtime, _ = startFakeCRI(t, &fakeCRI{failures: map[string]error{"ImageStatus": errors.New("no space left")}})
	_, err = runtime.Image(t.Context(), DefaultImage, nil)
	expectError(t, err, "looking for the image: ")
}

func TestLoadCommand(t *testing.T) {
	for path, want := range map[string]string{
		"/run/crio/crio.sock":                 "podman load",
		"/run/cri-dockerd.sock":               "docker load",
		"/run/k3s/containerd/containerd.sock": "ctr -a /run/k3s/containerd/containerd.sock -n k8s.io images import -",
	} {
		if got := (&cri{socket: &socket{path: path}}).loadCommand(); got != want {
			t.Errorf("%s: %s", path, got)
		}
	}
}

func TestCRIStart(t *testing.T) {
	fake := &fakeCRI{}
	runtime, _ := startFakeCRI(t, fake)
	spec := Spec{
		Owner:   Owner{Name: "run-1", Until: time.Now().Add(time.Hour)},
		Name:    "server",
		Image:   "sha256:1",
		Command: []string{"/grapevine"},
		Env:     []string{"TASK=a=b"},
		Network: "shared",
	}
	container, err := runtime.Start(t.Context(), spec)
	try.Must(t, err)
	if container.Addr.String() != "10.0.0.7" {
		t.Errorf("its address is %v", container.Addr)
	}
	env := fake.createdContainer.GetEnvs()
	if len(env) != 1 || env[0].GetKey() != "TASK" || env[0].GetValue() != "a=b" {
		t.Errorf("its environment is %v", env)
	}
	network := fake.createdSandbox.GetLinux().GetSecurityContext().GetNamespaceOptions().GetNetwork()
	if network != criv1.NamespaceMode_POD {
		t.Errorf("its network is %v", network)
	}
	if fake.createdSandbox.GetLabels()[ownerLabel] != "run-1" || fake.createdContainer.GetLabels()[ownerLabel] != "run-1" {
		t.Error("its owner is missing")
	}
	// Without a log, a kubelet that removes the container would delete other files.
	if fake.createdSandbox.GetLogDirectory() != "/run" || fake.createdContainer.GetLogPath() != "server.log" {
		t.Errorf("its log is %s in %s", fake.createdContainer.GetLogPath(), fake.createdSandbox.GetLogDirectory())
	}

	spec.Network = ""
	_, err = runtime.Start(t.Context(), spec)
	try.Must(t, err)
	network = fake.createdSandbox.GetLinux().GetSecurityContext().GetNamespaceOptions().GetNetwork()
	if network != criv1.NamespaceMode_NODE {
		t.Errorf("without a network it has %v", network)
	}
}

func TestCgroupParent(t *testing.T) {
	const containerd1 = `{"containerd": {"defaultRuntimeName": "runc", "runtimes": {
		"runc": {"options": {"SystemdCgroup": true}}, "kata": {"options": {"SystemdCgroup": false}}}}}`
	for name, c := range map[string]struct {
		fake *fakeCRI
		want string
	}{
		"systemd":                     {&fakeCRI{cgroupDriver: new(criv1.CgroupDriver_SYSTEMD)}, "system.slice"},
		"cgroupfs":                    {&fakeCRI{cgroupDriver: new(criv1.CgroupDriver_CGROUPFS)}, ""},
		"containerd 1":                {&fakeCRI{info: map[string]string{"config": containerd1}}, "system.slice"},
		"containerd 1, other runtime": {&fakeCRI{info: map[string]string{"config": strings.Replace(containerd1, `"runc",`, `"kata",`, 1)}}, ""},
		"unknown":                     {&fakeCRI{}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			runtime, _ := startFakeCRI(t, c.fake)
			_, err := runtime.Start(t.Context(), Spec{Command: []string{"/grapevine"}})
			try.Must(t, err)
			if got := c.fake.createdSandbox.GetLinux().GetCgroupParent(); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

// TestCRIFailures has a runtime that fails at each step, and a kubelet that removes the sandbox.
func TestCRIFailures(t *testing.T) {
	failing := func(method string) map[string]error { return map[string]error{method: errors.New("no space left")} }
	const stopped = criv1.PodSandboxState_SANDBOX_NOTREADY
	for name, c := range map[string]struct {
		fake            *fakeCRI
		wantErr         string
		wantInterrupted bool
	}{
		"success":         {&fakeCRI{}, "", false},
		"no sandbox":      {&fakeCRI{failures: failing("RunPodSandbox")}, "creating a sandbox: ", false},
		"not created":     {&fakeCRI{failures: failing("CreateContainer")}, "creating it: ", false},
		"not started":     {&fakeCRI{failures: failing("StartContainer")}, "starting it: ", false},
		"no address":      {&fakeCRI{failures: failing("PodSandboxStatus")}, "reading its address: ", false},
		"no status":       {&fakeCRI{failures: failing("ContainerStatus")}, "waiting for its end: ", false},
		"exit code":       {&fakeCRI{exitCode: 3}, "running it: it ended with exit code 3: Error", false},
		"sandbox stopped": {&fakeCRI{exitCode: 137, sandboxState: stopped}, "the kubelet does that to what is not a pod (running it: it ended", true},
		"sandbox removed": {&fakeCRI{failures: map[string]error{"PodSandboxStatus": status.Error(codes.NotFound, "gone")}}, "(reading its address: ", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			runtime, _ := startFakeCRI(t, c.fake)
			container, err := runtime.Start(t.Context(), Spec{Command: []string{"/grapevine"}})
			if err == nil {
				err = runtime.Wait(t.Context(), container)
			}
			expectError(t, err, c.wantErr)
			if errors.Is(err, ErrInterrupted) != c.wantInterrupted {
				t.Errorf("interrupted: %v", err)
			}
		})
	}
}

func TestCRIRemove(t *testing.T) {
	sandbox := func(id string, owner Owner) *criv1.PodSandbox {
		return &criv1.PodSandbox{Id: id, Metadata: &criv1.PodSandboxMetadata{Name: id}, Labels: owner.labels()}
	}
	later := time.Now().Add(time.Hour)
	sandboxes := []*criv1.PodSandbox{
		sandbox("mine", Owner{Name: "a", Until: later}),
		sandbox("other", Owner{Name: "b", Until: later}),
		sandbox("killed", Owner{Name: "c", Until: time.Now().Add(-time.Hour)}),
		{Id: "pod", Labels: map[string]string{"io.kubernetes.pod.name": "dns"}},
	}
	fake := &fakeCRI{sandboxes: sandboxes}
	runtime, files := startFakeCRI(t, fake)
	log := files.Path("/run/mine.log")
	try.Must(t, os.WriteFile(log, nil, 0o600))
	removed, err := runtime.Remove(t.Context(), "a")
	try.Must(t, err)
	if !slices.Equal(removed, []string{"sandbox mine", "sandbox killed"}) || !slices.Equal(fake.removed, []string{"mine", "killed"}) {
		t.Errorf("removed %q, the runtime %q", removed, fake.removed)
	}
	if _, err := os.Stat(log); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("its log still exists: %v", err)
	}

	for wantErr, failure := range map[string]error{"": status.Error(codes.NotFound, "gone"), "busy": errors.New("busy")} {
		runtime, _ := startFakeCRI(t, &fakeCRI{sandboxes: sandboxes, failures: map[string]error{"StopPodSandbox": failure}})
		removed, err := runtime.Remove(t.Context(), "a")
		expectError(t, err, wantErr)
		if len(removed) != 2 {
			t.Errorf("tried to remove %q", removed)
		}
	}
}

func TestCRILogs(t *testing.T) {
	for name, c := range map[string]struct{ content, want string }{
		"empty":       {"", ""},
		"containerd":  {"2026-11-21T07:00:00.1Z stdout F first line\n2026-11-21T07:00:01.1Z stderr F second\n", "first line\nsecond\n"},
		"cri-dockerd": {`{"log": "first line\n", "stream": "stdout"}` + "\n" + `{"log": "second\n"}`, "first line\nsecond\n"},
		"broken":      {"nonsense\n", ""},
	} {
		runtime, files := startFakeCRI(t, &fakeCRI{})
		try.Must(t, os.WriteFile(files.Path("/run/test.log"), []byte(c.content), 0o600))
		container, err := runtime.Start(t.Context(), Spec{Name: "test", Command: []string{"/grapevine"}})
		try.Must(t, err)
		got, err := runtime.Logs(t.Context(), container)
		if err != nil || got != c.want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

func TestImageOfAnOlderVersionIsFound(t *testing.T) {
	runtime, _ := startFakeCRI(t, &fakeCRI{images: map[string]string{FormerImage: "sha256:1"}})
	if id, err := FindImage(t.Context(), runtime, DefaultImage, nil); id != "sha256:1" {
		t.Errorf("%s, %v", id, err)
	}
	_, err := FindImage(t.Context(), runtime, "other", nil)
	expectError(t, err, "has no image other")
}

// The kubelet uses the driver in its configuration unless the runtime tells its own.
func TestCgroupDriverOfKubelet(t *testing.T) {
	const systemd = `{"containerd": {"defaultRuntimeName": "runc", "runtimes": {"runc": {"options": {"SystemdCgroup": true}}}}}`
	for want, fake := range map[string]*fakeCRI{
		"":             {info: map[string]string{"config": systemd}},
		"system.slice": {cgroupDriver: new(criv1.CgroupDriver_SYSTEMD)},
	} {
		runtime, files := startFakeCRI(t, fake)
		try.Must(t, os.MkdirAll(files.Path("/var/lib/kubelet"), 0o700))
		try.Must(t, os.WriteFile(files.Path("/var/lib/kubelet/config.yaml"), []byte("cgroupDriver: cgroupfs"), 0o600))
		if got := runtime.(*cri).findCgroupParent(t.Context()); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
