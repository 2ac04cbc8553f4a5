package disk

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
	"github.com/grapevine-mesh/grapevine/internal/base/mountinfo"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/mounts"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// envWith returns this machine with a mount table that has these network file systems and no others:
// those belong to somebody else. The function that it returns updates the table.
func envWith(t *testing.T, points ...string) (env *check.Env, update func(points ...string)) {
	t.Helper()
	env = checktest.Env()
	env.Files.Proc = t.TempDir()
	try.Must(t, os.Mkdir(filepath.Join(env.Files.Proc, "self"), 0o700))
	update = func(points ...string) {
		t.Helper()
		table, err := os.ReadFile("/proc/self/mountinfo")
		try.Must(t, err)
		var own strings.Builder
		for content := range strings.Lines(string(table)) {
			line, ok := mountinfo.Parse(content)
			if ok && (!isNetwork(line) || slices.Contains(points, line.Point)) {
				own.WriteString(content)
			}
		}
		try.Must(t, os.WriteFile(filepath.Join(env.Files.Proc, "self/mountinfo"), []byte(own.String()), 0o600))
	}
	update(points...)
	return env, update
}

func TestNetworkMounts(t *testing.T) {
	const volume = "/var/lib/kubelet/pods/1/volumes/kubernetes.io~nfs/data"
	for _, test := range []struct {
		name  string
		lines []string // number, mount point, type and source
		want  []string // mount points
	}{
		{"local file systems", []string{"8:1 / ext4 /dev/sda1", "0:30 /sys/fs/fuse/connections fusectl fusectl", "8:2 /win fuseblk /dev/sda2"}, nil},
		{"file systems of other computers", []string{"0:40 /a nfs s:/a", "0:41 /b nfs4 s:/b", "0:42 /c cifs //s/c", "0:43 /d ceph s:/", "0:44 /e 9p share"}, []string{"/a", "/b", "/c", "/d", "/e"}},
		{"FUSE", []string{"0:40 /a fuse s3fs", "0:41 /b fuse.sshfs me@s:/b"}, []string{"/a", "/b"}},
		{"several mounts of one file system", []string{"0:40 /a nfs s:/a", "0:40 /b nfs s:/a"}, []string{"/a"}},
		{"one of them is a volume", []string{"0:40 /a nfs s:/a", "0:40 " + volume + " nfs s:/a", "0:40 /b nfs s:/a"}, []string{volume}},
		{"hidden by a local file system", []string{"0:40 /a nfs s:/a", "0:41 /a tmpfs tmpfs"}, nil},
		{"hidden by another one", []string{"0:40 /a nfs s:/a", "0:41 /a nfs s:/b", "0:42 /ab nfs s:/c"}, []string{"/a", "/ab"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			node := newFakeNode(t)
			node.setMounts(test.lines...)
			_, mounted := findMounts(node.files(), nil)
			var got []string
			for _, m := range mounted {
				got = append(got, m.path)
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestNumberOfNetworkFileSystemsIsLimited(t *testing.T) {
	node := newFakeNode(t)
	var lines []string
	for i := range 2 * maxNetwork {
		lines = append(lines, fmt.Sprintf("0:%d /mnt/%d nfs s:/%d", i, i, i))
	}
	node.setMounts(lines...)
	if _, mounted := findMounts(node.files(), nil); len(mounted) != maxNetwork+1 {
		t.Errorf("%d network file systems, want %d", len(mounted), maxNetwork+1)
	}
}

// newNetworkFileSystem parses a line such as "/srv/files nfs4 server:/export".
func newNetworkFileSystem(line string, err error) *networkFileSystem {
	fields := strings.Fields(line)
	return &networkFileSystem{networkMount: networkMount{mounts.Mount{Point: fields[0], Type: fields[1], Device: fields[2]}, fields[0]}, err: err}
}

func TestJudgeNetwork(t *testing.T) {
	const files = "/srv/files nfs4 server:/export"
	const volume = "/var/lib/kubelet/pods/0f7c8a1e-2b6d-4c7e-9a55-0d1f3f7f2a11/volumes/kubernetes.io~nfs/data nfs4 server:/export/data"
	hangs := func(seconds int) error {
		return &blocking.Stuck{Step: "statfs", For: time.Duration(seconds) * time.Second}
	}
	fails := func(errno syscall.Errno) error { return fmt.Errorf("statfs: %w", errno) }
	for _, test := range []struct {
		name    string
		systems []*networkFileSystem
		subject string // empty: nothing is reported
		status  health.Status
		reason  string
	}{
		{"responds", []*networkFileSystem{newNetworkFileSystem(files, nil)}, "", 0, ""},
		{"is slow", []*networkFileSystem{newNetworkFileSystem(files, hangs(9))}, "", 0, ""},
		{"hangs", []*networkFileSystem{newNetworkFileSystem(files, hangs(30))}, "file server server", health.Warning, "network file system /srv/files (server:/export, nfs4) does not respond: statfs has not returned for 30 s"},
		{"hangs at the limit", []*networkFileSystem{newNetworkFileSystem(files, hangs(10))}, "file server server", health.Warning, "for 10 s"},
		{"volume", []*networkFileSystem{newNetworkFileSystem(volume, hangs(30))}, "file server server", health.Critical, "network file system server:/export/data (nfs4, mounted at /var/lib/kubelet/pods/"},
		{"the volume is named first", []*networkFileSystem{newNetworkFileSystem(files, hangs(30)), newNetworkFileSystem(volume, hangs(30))}, "file server server", health.Critical, "server:/export/data"},
		{"stale", []*networkFileSystem{newNetworkFileSystem(files, fails(syscall.ESTALE))}, "file server server", health.Warning, "does not respond: statfs: stale"},
		{"stale volume", []*networkFileSystem{newNetworkFileSystem(volume, fails(syscall.ESTALE))}, "file server server", health.Warning, "it is volume data of pod"},
		{"volume without its program", []*networkFileSystem{newNetworkFileSystem(volume, fails(syscall.ENOTCONN))}, "file server server", health.Warning, "not connected"},
		{"one is stale, one hangs", []*networkFileSystem{newNetworkFileSystem(volume, fails(syscall.ESTALE)), newNetworkFileSystem(strings.Replace(volume, "~nfs/data", "~nfs/logs", 1), hangs(30))}, "file server server", health.Critical, "for 30 s"},
		{"stale directory of the kubelet", []*networkFileSystem{newNetworkFileSystem("/var/lib/kubelet nfs4 server:/export", fails(syscall.ESTALE))}, "file server server", health.Critical, "stale"},
		{"program of FUSE has ended", []*networkFileSystem{newNetworkFileSystem("/bucket fuse s3fs", fails(syscall.ENOTCONN))}, "/bucket", health.Warning, "network file system /bucket (s3fs, fuse) does not respond: statfs: transport endpoint is not connected"},
		{"input/output error", []*networkFileSystem{newNetworkFileSystem("/c fuse.sshfs me@server:/", fails(syscall.EIO))}, "file server server", health.Warning, "input/output error"},
		{"host is down", []*networkFileSystem{newNetworkFileSystem("/c cifs //nas/share", fails(syscall.EHOSTDOWN))}, "file server nas", health.Warning, "host is down"},
		{"no permission", []*networkFileSystem{newNetworkFileSystem(files, fails(syscall.EACCES))}, "", 0, ""},
		{"not visible", []*networkFileSystem{newNetworkFileSystem(files, fails(syscall.ENOENT))}, "", 0, ""},
		{"below another one that hangs", []*networkFileSystem{newNetworkFileSystem("/srv/files/sub fuse s3fs", hangs(30)), newNetworkFileSystem(files, hangs(30))}, "file server server", health.Warning, "/srv/files (server:/export"},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := &checker{env: checktest.Env(), settings: *Check.Settings().(*settings)}
			got := checktest.Of(func(_ context.Context, r *check.Report) error {
				c.judgeNetwork(r, test.systems, nil)
				return nil
			}, time.Minute).Run(t)
			if test.subject == "" {
				if len(got.Verdicts) > 0 {
					t.Errorf("reported: %+v", got.Verdicts)
				}
				return
			}
			v := got.Expect(test.subject, test.status, test.reason)
			if len(got.Verdicts) != 1 || v.Fault != fault.Disk || v.Form != fault.NetworkFiles {
				t.Errorf("%+v", got.Verdicts)
			}
			if breaksKubelet := slices.Contains(v.Breaks, fault.Kubelet); breaksKubelet != (test.status == health.Critical) {
				t.Errorf("breaks %q", v.Breaks)
			}
		})
	}
}

// One call waits for a file system that hangs, however often the check runs, and also if it is unmounted
// and mounted again meanwhile. Other results are there as before.
func TestNetworkFileSystemHangs(t *testing.T) {
	t.Parallel()
	remote := real.NeedSlowDisk(t)
	local := t.TempDir()
	s := lenientSettings(local)
	s.Timeout = 3 * time.Second
	s.Thresholds.Stuck.Warning = time.Second
	env, updateMounts := envWith(t, remote.Dir)
	c := checktest.Start(t, s, env)
	healthy := c.Healthy(t)
	if len(healthy.Verdicts) != 1 {
		t.Errorf("a healthy network file system has a result: %+v", healthy.Verdicts)
	}

	remote.Set(real.DiskFault{Hang: true})
	for range 2 {
		got := c.Await(t, remote.Dir, health.Warning, "network file system ", "("+remote.Source+", fuse) does not respond: statfs has not returned for ")
		if len(got.Verdicts) != 2 || len(got.Samples) != len(healthy.Samples) {
			t.Errorf("other results have changed: %+v", got.Content)
		}
		updateMounts()
		if got := c.Run(t); len(got.Verdicts) != 1 {
			t.Errorf("reported after it was unmounted: %+v", got.Verdicts)
		}
		updateMounts(remote.Dir)
	}
	if n := remote.Waiting(); n != 1 {
		t.Errorf("%d calls hang, want 1", n)
	}
	remote.Heal()
	c.Until(t, "it responds again", func(s checktest.Seen) bool { return len(s.Verdicts) == 1 })
}

// In the container of the agent, the volumes of the node are below another directory.
func TestVolumeHangsForAgentInContainer(t *testing.T) {
	t.Parallel()
	disk := real.NeedSlowDisk(t)
	const volume = "/var/lib/kubelet/pods/1/volumes/kubernetes.io~nfs/data"
	node := newFakeNode(t)
	node.setMounts("8:1 / ext4 /dev/sda1", "0:40 "+volume+" nfs4 nas:/export", "0:41 /srv/invisible nfs4 other:/export")
	try.Must(t, os.Remove(node.files().Path("/srv/invisible")))
	inContainer := node.files().Path(volume)
	try.Must(t, unix.Mount(disk.Dir, inContainer, "", unix.MS_BIND, ""))
	defer func() { try.Must(t, unix.Unmount(inContainer, unix.MNT_DETACH)) }()

	s := lenientSettings("/")
	s.Timeout = 3 * time.Second
	s.Thresholds.Stuck.Warning = time.Second
	env := checktest.Env()
	env.Files = node.files()
	c := checktest.Start(t, s, env)
	if healthy := c.Run(t); len(healthy.Verdicts) != 1 {
		t.Errorf("all respond: %+v", healthy.Verdicts)
	}
	disk.Set(real.DiskFault{Hang: true})
	defer disk.Heal()
	got := c.Await(t, "file server nas", health.Critical, "network file system nas:/export (nfs4, mounted at "+volume+") does not respond: statfs has not returned for ")
	got.Expect("/", health.OK)
}
