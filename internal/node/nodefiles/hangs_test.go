package nodefiles_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles/nodefilestest"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestMain(m *testing.M) {
	real.OwnMounts()
	m.Run()
}

func write(t *testing.T, node nodefiles.Files, path, content string) {
	t.Helper()
	try.Must(t, os.MkdirAll(filepath.Dir(node.Path(path)), 0o700))
	try.Must(t, os.WriteFile(node.Path(path), []byte(content), 0o600))
}

// newWorker returns a worker of kubeadm.
func newWorker(t *testing.T) nodefiles.Files {
	t.Helper()
	node := nodefiles.Files{Root: t.TempDir()}
	write(t, node, "/etc/kubernetes/kubelet.conf", "kind: Config")
	write(t, node, "/var/lib/kubelet/config.yaml", "healthzPort: 1\nstaticPodPath: /etc/kubernetes/manifests")
	try.Must(t, os.Mkdir(node.Path("/etc/kubernetes/manifests"), 0o700))
	return node
}

func describe(node nodefiles.Files) string {
	state := func(err error) string {
		if errors.Is(err, nodefiles.ErrAbsent) {
			return "absent"
		}
		return fmt.Sprint(err)
	}
	_, etcd := node.Etcd()
	_, scheduler := node.StaticPod("kube-scheduler")
	config := node.Kubelet()
	url := config.HealthURL()
	if config.Unread != nil {
		url = config.Unread.Error()
	}
	return strings.Join([]string{node.Installation().Installer, state(node.HasKubelet()), url, state(etcd), state(scheduler)}, "; ")
}

func TestHangCostsOnlyWhatNeedsIt(t *testing.T) {
	const (
		healthy   = "kubeadm; <nil>; http://127.0.0.1:1; absent; absent"
		manifests = "/etc/kubernetes/manifests does not respond"
		kubelet   = "/var/lib/kubelet does not respond"
		etc       = "/etc/kubernetes does not respond"
	)
	for _, c := range []struct {
		paths   string
		isKnown bool // the node was looked at before
		want    string
	}{
		{"/opt /srv /var/snap /var/log", false, healthy},
		{"/var/lib/rancher /etc/rancher /var/lib/k0s /system", false, healthy},
		{"/usr/local /etc/cni /etc/default/kubelet", true, healthy},
		{"/var/lib/kubelet", true, healthy},
		{"/var/lib/kubelet", false, "kubeadm; <nil>; " + kubelet + "; " + kubelet + "; " + kubelet},
		{"/etc/kubernetes/manifests", true, "kubeadm; <nil>; http://127.0.0.1:1; " + manifests + "; " + manifests},
		{"/etc/kubernetes", true, "kubeadm; <nil>; http://127.0.0.1:1; " + etc + "; " + etc},
	} {
		t.Run(fmt.Sprint(c.paths, c.isKnown), func(t *testing.T) {
			node := newWorker(t)
			if c.isKnown {
				describe(node)
			}
			var heals []func()
			for path := range strings.FieldsSeq(c.paths) {
				heals = append(heals, nodefilestest.Hang(t, node, path))
			}
			if got := describe(node); got != c.want {
				t.Errorf("got  %s\nwant %s", got, c.want)
			}
			for _, heal := range heals {
				heal()
			}
			if got := describe(node); got != healthy {
				t.Errorf("afterwards: %s", got)
			}
		})
	}
}

func TestDeadMount(t *testing.T) {
	disk := real.NeedSlowDisk(t)
	node := newWorker(t)
	try.Must(t, os.WriteFile(filepath.Join(disk.Backing, "file"), []byte("remote"), 0o600))
	write(t, node, "/opt/file", "below the mount")
	try.Must(t, os.Symlink("/opt/file", node.Path("/link")))
	try.Must(t, unix.Mount(disk.Dir, node.Path("/opt"), "", unix.MS_BIND, ""))
	t.Cleanup(func() { _ = unix.Unmount(node.Path("/opt"), unix.MNT_DETACH) })
	awaitContent := func(want string) {
		t.Helper()
		try.Until(t, "the file has "+want, func(context.Context) error {
			if content, err := node.Read("/link"); string(content) != want {
				return errors.Join(fmt.Errorf("it has %q", content), err)
			}
			return nil
		})
	}
	lookAtAll := func() {
		t.Helper()
		_, readErr := node.Read("/link")
		_, statErr := node.Stat("/opt/file")
		_, listErr := node.ReadDir("/opt")
		if slices.ContainsFunc([]error{readErr, statErr, listErr}, func(err error) bool { return !nodefiles.IsHang(err) }) {
			t.Fatal(readErr, statErr, listErr)
		}
	}

	disk.Set(real.DiskFault{Hang: true})
	lookAtAll()
	before := runtime.NumGoroutine()
	for range 100 {
		lookAtAll()
	}
	if more := runtime.NumGoroutine() - before; more > 20 {
		t.Errorf("%d more goroutines", more)
	}
	disk.Heal()
	awaitContent("remote")

	disk.Set(real.DiskFault{Hang: true})
	lookAtAll()
	try.Must(t, unix.Unmount(node.Path("/opt"), unix.MNT_DETACH)) // the looks go on waiting
	awaitContent("below the mount")
}

func TestManyFilesThatHangCountAsTheirDirectory(t *testing.T) {
	node := newWorker(t)
	for i := range 4 {
		if _, err := node.Stat("/var/lib/kubelet/config.yaml"); err != nil {
			t.Fatalf("with %d: %v", i, err)
		}
		nodefilestest.Hang(t, node, fmt.Sprint("/var/lib/kubelet/", i))
	}
	if _, err := node.Stat("/var/lib/kubelet/config.yaml"); !nodefiles.IsHang(err) {
		t.Errorf("got %v", err)
	}
}

func TestLargeManifests(t *testing.T) {
	node := newWorker(t)
	const directory = "/etc/kubernetes/manifests/"
	pod := func(program string, variables int) string {
		return "spec:\n containers:\n - command: [" + program + ", --secure-port=7]\n   env:\n" +
			strings.Repeat("   - name: SOME_VARIABLE\n     value: some value, or another\n", variables)
	}
	write(t, node, directory+"a.yaml", pod("kube-apiserver", 10_000))
	for i := range 12 {
		write(t, node, fmt.Sprint(directory, "b", i), pod("app", 5000))
	}
	write(t, node, directory+"etcd.yaml", "a: ["+strings.Repeat("1,", 500_000)+"]")
	write(t, node, directory+"kube-controller-manager.yaml", pod("kube-controller-manager", 10_000))
	write(t, node, directory+"kube-scheduler.yaml", pod("kube-scheduler", 10))
	for program, want := range map[string]string{
		"kube-apiserver":          "7 <nil>",
		"kube-scheduler":          "7 <nil>",
		"etcd":                    " " + directory + "etcd.yaml is too large to parse: it has more than 32000 values",
		"kube-controller-manager": " " + directory + "kube-controller-manager.yaml is not read: its directory has too many large files",
	} {
		instance, err := node.StaticPod(program)
		if got := fmt.Sprintf("%s %v", instance.Flags["secure-port"], err); got != want {
			t.Errorf("%s: got %q", program, got)
		}
	}
}
