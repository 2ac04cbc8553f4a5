package system

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/godbus/dbus/v5"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/services"
	"github.com/grapevine-mesh/grapevine/test/real"
)

// fakeSystemd responds on the bus as systemd does. The real one is not started, because even in
// namespaces it would change files of the machine.
type fakeSystemd struct{ failed []unit }

type unit struct {
	Name, Description, Load, Active, Sub, Followed string
	Path                                           dbus.ObjectPath
	Job                                            uint32
	JobType                                        string
	JobPath                                        dbus.ObjectPath
}

func (s *fakeSystemd) ListUnitsFiltered(states []string) ([]unit, *dbus.Error) {
	if !slices.Equal(states, []string{"failed", "auto-restart"}) {
		return nil, dbus.MakeFailedError(os.ErrInvalid)
	}
	return s.failed, nil
}

// serveUnits puts a systemd with these broken units on a bus.
func serveUnits(t *testing.T, bus *dbus.Conn, failed []unit) {
	t.Helper()
	if err := bus.Export(&fakeSystemd{failed}, "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager"); err != nil {
		t.Fatal(err)
	}
	if _, err := bus.RequestName("org.freedesktop.systemd1", 0); err != nil {
		t.Fatal(err)
	}
}

func failedUnits(load string, names ...string) (units []unit) {
	for _, name := range names {
		units = append(units, unit{Name: name, Load: load, Active: "failed", Path: "/unit", JobPath: "/"})
	}
	return units
}

// newNodeWithBus returns a node whose system bus is at this socket.
func newNodeWithBus(t *testing.T, socket string) *check.Env {
	t.Helper()
	env := newNode(t, map[string]string{"root/run/systemd/system/there": "x", "root/run/dbus/there": "x"})
	if err := os.Symlink(socket, env.Files.Path(services.SystemBus)); err != nil {
		t.Fatal(err)
	}
	return env
}

func TestFailedUnits(t *testing.T) {
	bus := real.NeedBus(t)
	for name, c := range map[string]struct {
		failed []unit
		status health.Status
		words  string
	}{
		"none":             {nil, health.OK, ""},
		"not needed":       {failedUnits("loaded", "motd-news.service", "fwupd-refresh.service"), health.OK, "not needed by Kubernetes: fwupd-refresh.service, motd-news.service"},
		"was uninstalled":  {failedUnits("not-found", "kubelet.service"), health.OK, ""},
		"needed, and more": {failedUnits("loaded", "kubelet.service", "a.service", "containerd.service"), health.Critical, "node test has failed services: containerd.service, kubelet.service"},
	} {
		serveUnits(t, bus.Conn, c.failed)
		t.Run(name, func(t *testing.T) {
			checktest.Start(t, Check.Settings(), newNodeWithBus(t, bus.Socket)).Run(t).Expect("failed units", c.status, c.words)
		})
	}
}

func TestGlance(t *testing.T) {
	bus := real.NeedBus(t)
	env := newNodeWithBus(t, bus.Socket)
	checktest.Start(t, Check.Settings(), env).Run(t) // as in an agent, a run comes first
	directory := env.Files.Path(unitsDirectory)
	if err := os.Mkdir(directory, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		name     string
		failed   string
		changed  int64 // time of the directory
		looksBad bool
	}{
		{"a service that is not needed fails", "motd-news.service", 1, false},
		{"the kubelet fails", "kubelet.service", 2, true},
		{"systemd is not asked while no unit starts or ends", "motd-news.service", 2, true},
		{"the kubelet starts", "motd-news.service", 3, false},
	} {
		serveUnits(t, bus.Conn, failedUnits("loaded", step.failed))
		if err := os.Chtimes(directory, time.Time{}, time.Unix(step.changed, 0)); err != nil {
			t.Fatal(err)
		}
		if looksBad, err := env.Glance(t.Context()); err != nil || looksBad != step.looksBad {
			t.Errorf("%s: got %v, %v", step.name, looksBad, err)
		}
	}
}

// TestSystemdHangs has a bus that accepts connections and never responds. The other results remain.
func TestSystemdHangs(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "socket")
	l, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	s := Check.Settings().(*settings)
	s.Timeout = time.Second
	got := checktest.Start(t, s, newNodeWithBus(t, socket)).Run(t)
	got.Expect("failed units", health.Unknown, "does not show its failed units: systemd: no answer within 1 s")
	got.Expect("open files", health.OK)
}

const (
	runtimeSetting = "root/var/lib/kubelet/config.yaml"
	etcdManifest   = "root/etc/kubernetes/manifests/etcd.yaml"
	etcdService    = "root/etc/systemd/system/multi-user.target.wants/etcd.service"
	kubeletConf    = "root/etc/kubernetes/kubelet.conf"
)

// Services may be left from before a migration, or have come with a package. They must not hide the
// cause of a real problem.
func TestOnlyServicesThatTheNodeNeedsAreCritical(t *testing.T) {
	usesRuntime := func(socket string) map[string]string {
		return map[string]string{runtimeSetting: "kind: KubeletConfiguration\ncontainerRuntimeEndpoint: " + socket + "\n"}
	}
	containerd := usesRuntime("unix:///run/containerd/containerd.sock")
	for name, c := range map[string]struct {
		files  map[string]string
		unit   string
		needed bool
	}{
		"Docker after a migration to containerd":   {containerd, "docker.service", false},
		"containerd that the kubelet uses":         {containerd, "containerd.service", true},
		"containerd by its old path":               {usesRuntime("unix:///var/run/containerd/containerd.sock"), "containerd.service", true},
		"containerd after a migration to CRI-O":    {usesRuntime("/run/crio/crio.sock"), "containerd.service", false},
		"Docker below cri-dockerd":                 {usesRuntime("unix:///run/cri-dockerd.sock"), "docker.service", true},
		"containerd below Docker":                  {usesRuntime("unix:///run/cri-dockerd.sock"), "containerd.service", true},
		"containerd beside that of k3s":            {usesRuntime("unix:///run/k3s/containerd/containerd.sock"), "containerd.service", false},
		"Docker with an unknown runtime":           {usesRuntime("unix:///run/own.sock"), "docker.service", true},
		"Docker without a configured runtime":      {nil, "docker.service", true},
		"a package's etcd beside the static pod":   {map[string]string{etcdManifest: "kind: Pod\n", etcdService: "x"}, "etcd.service", false},
		"etcd as a service of the host":            {map[string]string{etcdService: "x"}, "etcd.service", true},
		"the kubelet":                              {map[string]string{kubeletConf: "x"}, "kubelet.service", true},
		"the kubelet before the node has joined":   {map[string]string{runtimeSetting: ""}, "kubelet.service", false},
		"the kubelet of kubeadm on a node of k3s":  {map[string]string{"root/etc/rancher/k3s/k3s.yaml": "x"}, "kubelet.service", false},
		"a service that has nothing to do with it": {nil, "motd-news.service", false},
	} {
		settings := Check.Settings().(*settings)
		node := &checker{settings: *settings, env: newNode(t, c.files)}
		if got := node.isCritical(c.unit); got != c.needed {
			t.Errorf("%s: needed %v, want %v", name, got, c.needed)
		}
		node.CriticalUnits = []string{"docker.*", c.unit}
		if !node.isCritical(c.unit) {
			t.Errorf("%s: not critical, although it is configured", name)
		}
	}
}

func TestServicesThatSystemdStartsAgain(t *testing.T) {
	for name, c := range map[string]struct {
		units  []brokenUnit
		status health.Status
		reason string
	}{
		"the kubelet crashes": {[]brokenUnit{{"kubelet.service", true}}, health.Critical, "has services that end again and again: kubelet.service"},
		"one of each":         {[]brokenUnit{{"containerd.service", false}, {"kubelet.service", true}}, health.Critical, "has failed services: containerd.service; has services that end again and again: kubelet.service"},
		"not needed":          {[]brokenUnit{{"job.service", true}}, health.OK, ""},
	} {
		node := &checker{settings: *Check.Settings().(*settings), env: newNode(t, map[string]string{kubeletConf: "x"})}
		run := func(_ context.Context, r *check.Report) error {
			node.judgeUnits(r.About("failed units", "node test"), c.units)
			return nil
		}
		t.Run(name, func(t *testing.T) {
			checktest.Of(run, time.Minute).Run(t).Expect("failed units", c.status, c.reason)
		})
	}
}

func TestUnitIsSameAsItsComponent(t *testing.T) {
	for want, units := range map[string][]brokenUnit{
		"[cri kubelet]": {{"containerd.service", false}, {"kubelet.service", true}},
		"[]":            {{"haproxy.service", false}, {"kubelet.service", false}},
	} {
		node := &checker{settings: *Check.Settings().(*settings), env: newNode(t, nil)}
		node.CriticalUnits = []string{"haproxy.service", "containerd.service", "kubelet.service"}
		run := func(_ context.Context, r *check.Report) error {
			node.judgeUnits(r.About("failed units", "node test"), units)
			return nil
		}
		v := checktest.Of(run, time.Minute).Run(t).Expect("failed units", health.Critical)
		if got := fmt.Sprint(v.SameAs); got != want {
			t.Errorf("%v are the same as %s, want %s", units, got, want)
		}
	}
}

func TestLoadBalancerOfAWorkerIsAWarning(t *testing.T) {
	worker := map[string]string{kubeletConf: "x"}
	balancer := []brokenUnit{{"haproxy.service", false}}
	for name, c := range map[string]struct {
		files      map[string]string
		configured []string
		units      []brokenUnit
		want       health.Status
	}{
		"a worker":                {worker, defaultCriticalUnits, balancer, health.Warning},
		"with its kubelet":        {worker, defaultCriticalUnits, []brokenUnit{{"haproxy.service", false}, {"kubelet.service", false}}, health.Critical},
		"configured":              {worker, []string{"haproxy.service"}, balancer, health.Critical},
		"a server":                {map[string]string{kubeletConf: "x", "root/etc/kubernetes/controller-manager.conf": "x"}, defaultCriticalUnits, balancer, health.Critical},
		"a host for nothing else": {map[string]string{runtimeSetting: ""}, defaultCriticalUnits, balancer, health.Critical},
	} {
		node := &checker{settings: settings{CriticalUnits: c.configured}, env: newNode(t, c.files)}
		report := check.NewReport(time.Now)
		node.judgeUnits(report.About("failed units", "node test"), c.units)
		if v := report.Close(true).Verdicts[0]; v.Status != c.want || v.Breaks[0] != fault.APIServer {
			t.Errorf("%s: %s, and breaks %v", name, v.Status, v.Breaks)
		}
	}
}

func TestKeepalivedWithAStandbyIsAWarning(t *testing.T) {
	files := map[string]string{
		kubeletConf: "x",
		"root/etc/kubernetes/controller-manager.conf": "x",
		"root/etc/keepalived/keepalived.conf":         "virtual_ipaddress {\n10.0.0.100\n}",
	}
	for name, c := range map[string]struct {
		isOwn   bool
		address string
		want    health.Status
	}{
		"a standby":              {false, "10.0.0.100", health.Warning},
		"one for another":        {false, "10.0.0.200", health.Critical},
		"its own, outdated fact": {true, "10.0.0.100", health.Critical},
	} {
		node := &checker{settings: settings{CriticalUnits: defaultCriticalUnits}, env: newNode(t, files)}
		standby := "other"
		if c.isOwn {
			standby = node.env.Node
		}
		node.env.Facts = func(health.FactName) map[string]health.Facts {
			return map[string]health.Facts{standby: {{Name: health.CanHold, Subject: c.address, Value: "false"}}}
		}
		report := check.NewReport(time.Now)
		node.judgeUnits(report.About("failed units", "node test"), []brokenUnit{{"keepalived.service", false}})
		if v := report.Close(true).Verdicts[0]; v.Status != c.want || v.Breaks[0] != fault.APIAddress {
			t.Errorf("%s: %s, and breaks %v", name, v.Status, v.Breaks)
		}
	}
}
