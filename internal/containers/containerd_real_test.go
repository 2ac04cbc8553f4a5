package containers

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	criv1 "k8s.io/cri-api/pkg/apis/runtime/v1"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// TestRealContainerd has containerd run containers whose program ends as its arguments say.
func TestRealContainerd(t *testing.T) {
	daemon := real.NeedContainerd(t, real.ContainerdOptions{PodCIDR: "10.99.0.0/24"})
	runtime := findRuntime(t, CRI, nodefiles.Default(), daemon.Socket)
	_, err := runtime.Image(t.Context(), DefaultImage, nil)
	expectError(t, err, "| ctr -a "+daemon.Socket)

	try.Must(t, daemon.Import(t.Context(), writeImage(t)))
	image, err := runtime.Image(t.Context(), DefaultImage, nil)
	try.Must(t, err)
	testContainers(t, runtime, image)
	testRemovedSandbox(t, runtime.(*cri), image)
	testRemovalAtOnce(t, runtime, image)
}

// writeImage returns the path of an image with real.StaticProgram.
func writeImage(t *testing.T) string {
	t.Helper()
	program, err := real.StaticProgram(t.Context())
	try.Must(t, err)
	dir := t.TempDir()
	image := Image{Names: []string{DefaultImage}, Binary: filepath.Join(dir, "grapevine")}
	try.Must(t, os.WriteFile(image.Binary, program, 0o755))
	archive, err := os.Create(filepath.Join(dir, "image.tar"))
	try.Must(t, err)
	try.Must(t, image.Write(archive))
	try.Must(t, archive.Close())
	return archive.Name()
}

// testContainers runs containers on a network and removes them.
func testContainers(t *testing.T, runtime Runtime, image string) {
	t.Helper()
	ctx := t.Context()
	for exitCode, wantErr := range map[string]string{"0": "", "3": "exit code 3"} {
		container, err := runtime.Start(ctx, Spec{
			Owner:   Owner{Name: "a", Until: time.Now().Add(time.Hour)},
			Name:    "test-" + exitCode,
			Image:   image,
			Command: []string{"/grapevine", "exit", exitCode},
			Network: "test",
		})
		try.Must(t, err)
		expectError(t, runtime.Wait(ctx, container), wantErr)
		_, err = runtime.Logs(ctx, container)
		try.Must(t, err)
	}
	expectRemoved := func(owner string, want int) {
		t.Helper()
		removed, err := runtime.Remove(ctx, owner)
		if err != nil || len(removed) != want {
			t.Errorf("removed of %s: %q, %v, want %d", owner, removed, err, want)
		}
	}
	expectRemoved("b", 0)
	expectRemoved("a", 2)
	expectRemoved("a", 0)
}

// testRemovedSandbox stops a sandbox as a kubelet does that finds a container of no pod.
func testRemovedSandbox(t *testing.T, runtime *cri, image string) {
	t.Helper()
	container, err := runtime.Start(t.Context(), Spec{Owner: Owner{Name: "log"}, Name: "test", Image: image, Command: []string{"/grapevine"}})
	try.Must(t, err)

	// If the container had no log, a kubelet would remove much more.
	response, err := runtime.api.ContainerStatus(t.Context(), &criv1.ContainerStatusRequest{ContainerId: container.id})
	try.Must(t, err)
	if want := runtime.logPath("test.log"); response.GetStatus().GetLogPath() != want {
		t.Errorf("its log is %q, want %s", response.GetStatus().GetLogPath(), want)
	}

	_, err = runtime.api.StopPodSandbox(t.Context(), &criv1.StopPodSandboxRequest{PodSandboxId: container.sandbox})
	try.Must(t, err)
	if err := runtime.Wait(t.Context(), container); !errors.Is(err, ErrInterrupted) {
		t.Errorf("removed by someone else: %v", err)
	}
	_, err = runtime.Remove(t.Context(), "")
	try.Must(t, err)
}

// testRemovalAtOnce removes a sandbox several times at the same moment, as happens when a kubelet finds it.
func testRemovalAtOnce(t *testing.T, runtime Runtime, image string) {
	t.Helper()
	owner := Owner{Name: "a", Until: time.Now().Add(time.Hour)}
	container, err := runtime.Start(t.Context(), Spec{Owner: owner, Name: "test", Image: image, Command: []string{"/grapevine", "exit", "0"}})
	try.Must(t, err)
	try.Must(t, runtime.Wait(t.Context(), container))
	var removing sync.WaitGroup
	for range 8 {
		removing.Go(func() {
			if _, err := runtime.Remove(t.Context(), owner.Name); err != nil {
				t.Error(err)
			}
		})
	}
	removing.Wait()
}
