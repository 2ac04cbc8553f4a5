package system

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/need"
)

// healthy is what a busy but healthy node shows: a container is at its CPU limit, and
// another at its memory limit.
var healthy = map[string]string{
	"proc/loadavg":                                "0.41 0.33 0.30 2/1291 40531\n",
	"proc/meminfo":                                "MemTotal: 16000000 kB\nMemAvailable: 9000000 kB\n",
	"proc/pressure/memory":                        "some avg10=80.00 avg60=71.00 avg300=9.00 total=1\nfull avg10=70.00 avg60=65.30 avg300=9.00 total=1\n",
	"proc/pressure/io":                            "some avg10=99.00 avg60=99.00 avg300=0.99 total=8\nfull avg10=99.00 avg60=99.00 avg300=0.96 total=8\n",
	"proc/pressure/cpu":                           "some avg10=99.00 avg60=99.00 avg300=1.46 total=10\nfull avg10=0.00 avg60=0.00 avg300=0.00 total=0\n",
	"proc/sys/fs/file-nr":                         "3104\t0\t9223372036854775807\n",
	"proc/sys/kernel/pid_max":                     "4194304\n",
	"proc/sys/kernel/threads-max":                 "192730\n",
	"proc/sys/net/ipv4/ip_forward":                "1\n",
	"proc/sys/net/ipv6/conf/all/forwarding":       "0\n",
	"proc/sys/net/bridge/bridge-nf-call-iptables": "1\n",
	"sys/class/net/cni0/brif/veth1/port_no":       "0x1",
	"root/var/lib/kubelet/config.yaml":            "kind: KubeletConfiguration\nclusterDNS: [10.96.0.10]\n",
}

// newNode returns a node with the healthy files and some changes. A file without content does not exist.
func newNode(t *testing.T, changes map[string]string) *check.Env {
	t.Helper()
	files := maps.Clone(healthy)
	maps.Copy(files, changes)
	dir := t.TempDir()
	for name, content := range files {
		if content == "" {
			continue
		}
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	env := checktest.Env()
	env.Files.Proc = filepath.Join(dir, "proc")
	env.Files.Sys = filepath.Join(dir, "sys")
	env.Files.Root = filepath.Join(dir, "root")
	return env
}

func TestFindings(t *testing.T) {
	const short = "MemTotal: 16000000 kB\nMemAvailable: 300000 kB\n"
	for name, c := range map[string]struct {
		changes map[string]string
		subject string
		status  health.Status
		words   string
	}{
		"healthy":                 {nil, "memory pressure", health.OK, ""},
		"short of memory":         {map[string]string{"proc/meminfo": short}, "memory pressure", health.Critical, "node test is short of memory: all tasks waited for it during 65 % of the last minute, and 2 % of it"},
		"memory in use, no waits": {map[string]string{"proc/meminfo": short, "proc/pressure/memory": healthy["proc/pressure/cpu"]}, "memory pressure", health.OK, ""},
		"10 % of the memory left": {map[string]string{"proc/meminfo": "MemTotal: 16000000 kB\nMemAvailable: 1600000 kB\n"}, "memory pressure", health.OK, ""},
		"less than 10 % left":     {map[string]string{"proc/meminfo": "MemTotal: 16000000 kB\nMemAvailable: 1599999 kB\n"}, "memory pressure", health.Critical, "is short of memory"},
		"unknown memory":          {map[string]string{"proc/meminfo": "MemTotal: 16000000 kB\n"}, "memory pressure", health.Unknown, "does not show its memory pressure: unexpected format"},
		"unknown pressure":        {map[string]string{"proc/pressure/memory": "some avg10=many\n"}, "memory pressure", health.Unknown, "does not show its memory pressure"},
		"files":                   {map[string]string{"proc/sys/fs/file-nr": "98000\t0\t100000\n"}, "open files", health.Critical, "98 % of fs.file-max are open, 98000 of 100000"},
		"files at the warning":    {map[string]string{"proc/sys/fs/file-nr": "80000\t0\t100000\n"}, "open files", health.Warning, "80 % of fs.file-max are open"},
		"files below the warning": {map[string]string{"proc/sys/fs/file-nr": "79999\t0\t100000\n"}, "open files", health.OK, ""},
		"no limit of files":       {map[string]string{"proc/sys/fs/file-nr": "0\t0\t0\n"}, "open files", health.Unknown, "unexpected format"},
		"no limit of threads":     {map[string]string{"proc/sys/kernel/pid_max": "0\n"}, "pids", health.Unknown, "unexpected format"},
		"unknown files":           {map[string]string{"proc/sys/fs/file-nr": "98000\n"}, "open files", health.Unknown, "unexpected format"},
		"threads":                 {map[string]string{"proc/sys/kernel/pid_max": "1500\n"}, "pids", health.Warning, "86 % of its process IDs are in use, 1291 of 1500"},
		"unknown threads":         {map[string]string{"proc/loadavg": "0.41\n"}, "pids", health.Unknown, "number of threads"},
		"no forwarding":           {map[string]string{"proc/sys/net/ipv4/ip_forward": "0\n"}, "forwarding", health.Critical, "does not forward packets of pods: net.ipv4.ip_forward is 0"},
		"unknown forwarding":      {map[string]string{"proc/sys/net/ipv4/ip_forward": ""}, "forwarding", health.Unknown, "no such file"},
		"no forwarding of IPv6":   {map[string]string{"root/var/lib/kubelet/config.yaml": "clusterDNS: ['fd00::a']\n"}, "forwarding", health.Critical, "net.ipv6.conf.all.forwarding is 0"},
	} {
		t.Run(name, func(t *testing.T) {
			got := checktest.Start(t, Check.Settings(), newNode(t, c.changes)).Run(t)
			got.Expect(c.subject, c.status, c.words)
			for _, v := range got.Verdicts {
				if v.Subject != c.subject && v.Status != health.OK {
					t.Errorf("also %+v", v)
				}
			}
			if len(got.Verdicts) != 5 {
				t.Errorf("%d verdicts", len(got.Verdicts))
			}
		})
	}
}

// Some nodes do not forward packets, and need not: that must not be named as the cause of something else.
func TestForwardingIsJudgedWhereItIsNeeded(t *testing.T) {
	const k3s, rke2, started = "root/etc/rancher/k3s/k3s.yaml", "root/etc/rancher/rke2/rke2.yaml", "root/run/k3s/containerd/containerd.sock"
	for name, c := range map[string]struct {
		files  map[string]string
		judged bool
	}{
		"host of an external etcd":     {map[string]string{"root/var/lib/kubelet/config.yaml": "staticPodPath: /etc/kubernetes/manifests\n"}, false},
		"k3s did not start after boot": {map[string]string{k3s: "x"}, false},
		"k3s has started":              {map[string]string{k3s: "x", started: "x"}, true},
		"RKE2 did not start":           {map[string]string{rke2: "x"}, false},
		"kubeadm":                      {map[string]string{"root/etc/kubernetes/kubelet.conf": "x"}, true},
	} {
		c.files["proc/sys/net/ipv4/ip_forward"] = "0\n"
		got := checktest.Start(t, Check.Settings(), newNode(t, c.files)).Run(t).Verdict("forwarding")
		if isJudged := got.Status == health.Critical; isJudged != c.judged {
			t.Errorf("%s: got %+v, want a finding: %v", name, got, c.judged)
		}
	}
}

func TestWithoutKubernetes(t *testing.T) {
	got := checktest.Start(t, Check.Settings(), newNode(t, map[string]string{"root/var/lib/kubelet/config.yaml": "", "proc/sys/net/ipv4/ip_forward": "0\n"})).Run(t)
	if len(got.Verdicts) != 3 {
		t.Errorf("%+v", got.Verdicts)
	}
	got.Has(1291, "system_threads")
	got.Has(192730, "threads_limit")
	got.Has(3104, "open_files")
	got.Has(0.99, "pressure_ratio", "io")
}

func TestShutdown(t *testing.T) {
	now := time.Now().Round(time.Second)
	for name, c := range map[string]struct {
		elapsed time.Duration // since the scheduled time
		mode    string
		down    bool
	}{
		"in a second":         {-time.Second, "reboot", false},
		"now":                 {0, "poweroff", true},
		"it takes long":       {maxShutdown - time.Second, "poweroff", true},
		"it has not happened": {maxShutdown, "poweroff", false},
		"it is only a test":   {0, "dry-reboot", false},
	} {
		content := fmt.Sprintf("USEC=%d\nWARN_WALL=1\nMODE=%s\n", now.Add(-c.elapsed).UnixMicro(), c.mode)
		checker := checktest.Start(t, Check.Settings(), newNode(t, map[string]string{"root" + shutdownFile: content}))
		checker.Now = func() time.Time { return now }
		if got := checker.Run(t); slices.Contains(got.States, check.ShuttingDown) != c.down {
			t.Errorf("%s: %q", name, got.States)
		}
	}
}

// TestThisMachine reads the files of a real kernel.
func TestThisMachine(t *testing.T) {
	got := checktest.Start(t, Check.Settings(), checktest.Env()).Run(t)
	for _, subject := range []string{"open files", "pids"} {
		if v := got.Verdict(subject); v.Subject == "" || v.Status == health.Unknown {
			t.Errorf("%s: %+v", subject, v)
		}
	}
}

func TestSettings(t *testing.T) {
	s := Check.Settings().(*settings)
	s.CriticalUnits = []string{"a", "["}
	if err := check.Validate(s); err == nil || !strings.HasPrefix(err.Error(), "critical_units.2: ") {
		t.Errorf("%v", err)
	}
}

// outerNamespaceVariable is set when the test binary runs in its own user namespace, which has its
// own limits. Its value is the user namespace of the machine.
const outerNamespaceVariable = "GRAPEVINE_TEST_OUTER_USER_NAMESPACE"

func TestInotifyExhausted(t *testing.T) {
	const namespace = "/proc/self/ns/user"
	if outer := os.Getenv(outerNamespaceVariable); outer != "" {
		if inner, err := os.Readlink(namespace); err != nil || inner == outer {
			t.Fatalf("not in a namespace of its own: %s, %v", inner, err)
		}
		for limit, want := range map[string]error{"max_inotify_instances": unix.EMFILE, "max_inotify_watches": unix.ENOSPC} {
			for value, want := range map[string]error{"0": want, "1000": nil} {
				if err := os.WriteFile("/proc/sys/user/"+limit, []byte(value), 0); err != nil {
					t.Fatal(err)
				}
				if err := tryInotify(); !errors.Is(err, want) {
					t.Errorf("%s is %s: %v, want %v", limit, value, err, want)
				}
			}
			if err := os.WriteFile("/proc/sys/user/"+limit, []byte("1000"), 0); err != nil {
				t.Fatal(err)
			}
		}
		return
	}
	need.Cluster(t)
	outer, err := os.Readlink(namespace)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(os.Args[0], "-test.run=^TestInotifyExhausted$", "-test.v")
	cmd.Env = append(os.Environ(), outerNamespaceVariable+"="+outer)
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS: TestInotifyExhausted") {
		t.Errorf("%v\n%s", err, out)
	}
}
