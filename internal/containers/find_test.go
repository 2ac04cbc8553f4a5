package containers

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestFind(t *testing.T) {
	const (
		kubeletConfig = "/var/lib/kubelet/config.yaml"
		kubeletFlags  = "/var/lib/kubelet/kubeadm-flags.env"
	)
	for name, c := range map[string]struct {
		sockets      []string // on which a runtime listens
		staleSockets []string // which a runtime has left
		files        map[string]string
		wantDocker   string // path; empty: none is found
		wantCRI      string
	}{
		"uninstalled": {
			staleSockets: []string{"/run/docker.sock", "/run/crio/crio.sock"},
			files:        map[string]string{dockerPIDFile: "1"},
		},
		"k3s beside Docker": {
			sockets:    []string{"/run/docker.sock", "/run/containerd/containerd.sock", "/run/k3s/containerd/containerd.sock"},
			files:      map[string]string{dockerPIDFile: "1"},
			wantDocker: "/run/docker.sock",
			wantCRI:    "/run/k3s/containerd/containerd.sock",
		},
		"Docker is not started, and systemd listens": {
			sockets: []string{"/run/docker.sock"},
		},
		"the runtime of the kubelet is down": {
			sockets: []string{"/run/crio/crio.sock"},
			files:   map[string]string{kubeletConfig: "containerRuntimeEndpoint: unix:///var/run/containerd/containerd.sock\n"},
			wantCRI: "/var/run/containerd/containerd.sock",
		},
		"cri-dockerd": {
			files: map[string]string{
				kubeletConfig: "",
				kubeletFlags:  `KUBELET_KUBEADM_ARGS="--container-runtime-endpoint=unix:///run/cri-dockerd.sock --v=2"`,
			},
			wantDocker: "/run/docker.sock",
			wantCRI:    "/run/cri-dockerd.sock",
		},
	} {
		t.Run(name, func(t *testing.T) {
			files := tempNode(t)
			for _, path := range c.sockets {
				listen(t, files, path)
			}
			for _, path := range c.staleSockets {
				listener := listen(t, files, path)
				listener.SetUnlinkOnClose(false)
				try.Must(t, listener.Close())
			}
			for path, content := range c.files {
				try.Must(t, os.MkdirAll(filepath.Dir(files.Path(path)), 0o700))
				try.Must(t, os.WriteFile(files.Path(path), []byte(content), 0o600))
			}
			expectRuntime(t, Docker, files, c.wantDocker)
			expectRuntime(t, CRI, files, c.wantCRI)
		})
	}
}

func expectRuntime(t *testing.T, kind string, files nodefiles.Files, path string) {
	t.Helper()
	if path != "" {
		if found := findRuntime(t, kind, files, ""); found.Path() != path {
			t.Errorf("%s: found %s, want %s", kind, found.Path(), path)
		}
		return
	}
	_, err := Find(kind, files, "")
	if !errors.Is(err, nodefiles.ErrAbsent) {
		t.Errorf("%s: %v", kind, err)
	}
	expectError(t, err, "none runs at /run/")
}
