package agent

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/go-kit/log"
	"github.com/godbus/dbus/v5"

	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/test/real"
)

const (
	unitPath = dbus.ObjectPath("/org/freedesktop/systemd1/unit/grapevine_2eservice")
	jobPath  = dbus.ObjectPath("/org/freedesktop/systemd1/job/7")
)

// fakeSystemd responds on the bus as systemd does. It knows only the service of this process.
type fakeSystemd struct{ job atomic.Value }

func (s *fakeSystemd) GetUnitByPID(pid uint32) (dbus.ObjectPath, *dbus.Error) {
	if int(pid) != os.Getpid() {
		return "", dbus.MakeFailedError(os.ErrInvalid)
	}
	return unitPath, nil
}

// Get returns the properties Job of the unit and JobType of the job.
func (s *fakeSystemd) Get(_, property string) (dbus.Variant, *dbus.Error) {
	type job struct {
		ID   uint32
		Path dbus.ObjectPath
	}
	kind := s.job.Load()
	switch {
	case property == "JobType":
		return dbus.MakeVariant(kind), nil
	case kind == "":
		return dbus.MakeVariant(job{Path: "/"}), nil
	}
	return dbus.MakeVariant(job{ID: 7, Path: jobPath}), nil
}

// The series of a node end in long-term storage when its service is stopped, and not when it is restarted.
func TestRemovalBySystemd(t *testing.T) {
	bus := real.NeedBus(t)
	systemd := &fakeSystemd{}
	for path, name := range map[dbus.ObjectPath]string{
		"/org/freedesktop/systemd1": "org.freedesktop.systemd1.Manager",
		unitPath:                    "org.freedesktop.DBus.Properties",
		jobPath:                     "org.freedesktop.DBus.Properties",
	} {
		if err := bus.Conn.Export(systemd, path, name); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := bus.Conn.RequestName("org.freedesktop.systemd1", 0); err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	if err := os.MkdirAll(filepath.Join(root, "run/dbus"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(bus.Socket, filepath.Join(root, "run/dbus/system_bus_socket")); err != nil {
		t.Fatal(err)
	}
	t.Setenv("NOTIFY_SOCKET", "/run/systemd/notify")
	a := &Agent{cfg: Config{Paths: nodefiles.Files{Root: root}}}
	for job, want := range map[string]bool{"stop": true, "restart": false, "": false} {
		systemd.job.Store(job)
		if got := a.isRemoved(t.Context()); got != want {
			t.Errorf("job %q: %v, want %v", job, got, want)
		}
	}
}

// In Kubernetes they end when the node has been removed, or the Service of the Helm chart.
func TestRemovalFromKubernetes(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/api/v1/nodes/present", "/api/v1/namespaces/kube-system/services/present":
			fmt.Fprint(w, `{}`)
		case "/api/v1/nodes/removed", "/api/v1/namespaces/kube-system/services/removed":
			http.Error(w, `{"kind": "Status", "reason": "NotFound"}`, http.StatusNotFound)
		default:
			http.Error(w, `{"kind": "Status", "reason": "Forbidden"}`, http.StatusForbidden)
		}
	}))
	defer server.Close()
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	content := `{current-context: c, contexts: [{name: c, context: {cluster: c, user: u}}],
clusters: [{name: c, cluster: {server: "` + server.URL + `"}}], users: [{name: u, user: {token: x}}]}`
	if err := os.WriteFile(kubeconfig, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	client, err := kube.New(kube.Options{Kubeconfig: kubeconfig, Files: nodefiles.Default(), Logger: log.NewNopLogger()})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	for name, want := range map[string]bool{"present": false, "removed": true, "forbidden": false} {
		if got := isMissing(t.Context(), client, "/api/v1/nodes/"+name); got != want {
			t.Errorf("node %s: %v, want %v", name, got, want)
		}
		a := &Agent{cfg: Config{MeshService: "kube-system/" + name}}
		if got := a.isChartRemoved(t.Context(), client); got != want {
			t.Errorf("Service %s: %v, want %v", name, got, want)
		}
	}
	if (&Agent{}).isChartRemoved(t.Context(), client) {
		t.Error("an agent without a Service takes it for removed")
	}
}
