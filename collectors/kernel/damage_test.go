package kernel

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodepods"
)

const (
	mountTable = "proc/1/mountinfo"
	bootID     = "proc/sys/kernel/random/boot_id"
	rootMount  = "30 1 8:0 / / rw - ext4 /dev/sda rw\n"
	lostGPU    = "NVRM: Xid (PCI:0000:3b:00): 79, GPU has fallen off the bus."
)

// newBootedNode is newNode with a /proc, a /sys and a directory for the agent.
func newBootedNode(t *testing.T) (*check.Env, func(priority int, messages ...string)) {
	t.Helper()
	env, write := newNode(t)
	env.Files.Proc = env.Files.Path("/proc")
	env.Files.Sys = env.Files.Path("/sys")
	env.Storage = t.TempDir()
	put(t, env, map[string]string{bootID: "first", mountTable: rootMount})
	write(6, "booted")
	return env, write
}

// put writes files of the node. Content that begins with "-> " makes a link.
func put(t *testing.T, env *check.Env, files map[string]string) {
	t.Helper()
	for name, content := range files {
		path := filepath.Join(env.Files.Root, name)
		err := os.MkdirAll(filepath.Dir(path), 0o700)
		if err != nil {
			t.Fatal(err)
		}
		if target, isLink := strings.CutPrefix(content, "-> "); isLink {
			err = os.Symlink(filepath.Join(env.Files.Root, target), path)
		} else {
			err = os.WriteFile(path, []byte(content), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestDamageLastsUntilItIsRepaired(t *testing.T) {
	type files = map[string]string
	for _, test := range []struct {
		name, message, subject string
		status                 health.Status
		broken, repaired       files
		repair                 string
	}{
		{"the GPU driver is loaded again", lostGPU, "GPU 0000:3b:00", health.Warning, nil, nil, "NVRM: loading NVIDIA UNIX x86_64 Kernel Module"},
		{"a GPU recovers", lostGPU, "GPU 0000:3b:00", health.Warning, nil, nil,
			"NVRM: Xid (PCI:0000:3b:00): 154, GPU recovery action changed from 0x1 (GPU Reset Required) to 0x0 (None)"},
		{"NVMe", "nvme nvme1: Disabling device after reset failure: -19", "nvme1", health.Warning, nil, files{"sys/class/nvme/nvme1/state": "live\n"}, ""},
		{"array", "md/raid1:md0: Disk failure on sdb1, disabling device.", "sdb1", health.Warning,
			files{"sys/block/md0/md/degraded": "1\n"}, files{"sys/block/md0/md/degraded": "0\n"}, ""},
		{"ext4", "EXT4-fs (sda): Remounting filesystem read-only", "sda", health.Critical,
			files{mountTable: "30 1 8:0 / / rw - ext4 /dev/sda ro\n"}, files{mountTable: rootMount}, ""},
		{"XFS", "XFS (sda): Filesystem has been shut down due to log error (0x2).", "sda", health.Critical, nil, nil, "XFS (sda): Ending clean mount"},
	} {
		t.Run(test.name, func(t *testing.T) {
			env, write := newBootedNode(t)
			c := checktest.Start(t, Check.Settings(), env)
			now := time.Now()
			c.Now = func() time.Time { return now }
			c.Run(t)
			put(t, env, test.broken)
			write(3, test.message)
			c.Run(t).Expect(test.subject, test.status)
			now = now.Add(48 * time.Hour)
			c.Run(t).Expect(test.subject, test.status, "not recovered")
			env.Storage = ""
			checktest.Start(t, Check.Settings(), env).Run(t).Expect(test.subject, test.status, "not recovered")

			put(t, env, test.repaired)
			write(6, test.repair)
			if got := c.Run(t); len(got.Verdicts) != 1 {
				t.Errorf("after the repair: %+v", got.Verdicts)
			}
			if got := checktest.Start(t, Check.Settings(), env).Run(t); len(got.Verdicts) != 1 {
				t.Errorf("an agent that starts after the repair: %+v", got.Verdicts)
			}
		})
	}
}

func TestDamageOutlastsTheLogButNoBoot(t *testing.T) {
	env, write := newBootedNode(t)
	write(3, lostGPU)
	checktest.Start(t, Check.Settings(), env).Run(t)
	put(t, env, map[string]string{logFile: ""})
	checktest.Start(t, Check.Settings(), env).Run(t).Expect("GPU 0000:3b:00", health.Warning, "has fallen off the bus")
	put(t, env, map[string]string{bootID: "second"})
	if got := checktest.Start(t, Check.Settings(), env).Run(t); len(got.Verdicts) != 1 {
		t.Errorf("after a boot: %+v", got.Verdicts)
	}
}

func TestFatalGPUErrorOutweighsAContainedOne(t *testing.T) {
	env, write := newBootedNode(t)
	c := checktest.Start(t, Check.Settings(), env)
	c.Run(t)
	for _, step := range []struct {
		message string
		want    fault.Form
	}{{"NVRM: Xid (PCI:0000:3b:00): 94, Contained", fault.Contained}, {lostGPU, fault.Fatal}} {
		write(3, step.message)
		if got := c.Run(t).Expect("GPU 0000:3b:00", health.Warning); got.Form != step.want {
			t.Errorf("after %q the form is %q", step.message, got.Form)
		}
	}
}

func TestVolumeIsNoDiskOfTheNode(t *testing.T) {
	const ofPod = " /data/kubelet/pods/uid-1/volumes/kubernetes.io~csi/pvc-1/mount rw - ext4 "
	const staged = "90 30 8:224 / /data/kubelet/plugins/kubernetes.io/csi/csi.example.org/7f/globalmount rw - ext4 /dev/sdo rw\n"
	devices := map[string]string{
		"sys/devices/session19/sdo/dev": "8:224", "sys/block/sdo": "-> sys/devices/session19/sdo",
		"sys/block/dm-3/slaves/sdo": "-> sys/block/sdo", "sys/dev/block/253:3": "-> sys/block/dm-3",
		"sys/block/nvme2n1/dev": "259:4", "sys/dev/block/259:4": "-> sys/block/nvme2n1",
	}
	for _, test := range []struct{ name, mounts, message, subject, want string }{
		{"CSI", staged + "91 30 8:224 /" + ofPod + "/dev/sdo rw", "EXT4-fs (sdo): error count since last fsck: 3", "pvc-1", "pod shop/db-0, storage csi.example.org"},
		{"multipath", "91 30 253:3 /" + ofPod + "/dev/mapper/a rw", "I/O error, dev sdo, sector 1", "pvc-1", "volume pvc-1 has I/O errors"},
		{"iSCSI session", "91 30 253:3 /" + ofPod + "/dev/mapper/a rw", "session19: session recovery timed out after 120 secs", "pvc-1", "has lost its server"},
		{"NVMe controller", "91 30 259:4 /" + ofPod + "/dev/nvme2n1 rw", "nvme nvme2: I/O 7 QID 8 timeout, aborting", "pvc-1", "pod shop/db-0"},
		{"raw block", "91 30 0:5 /sdo /k/plugins/kubernetes.io/csi/volumeDevices/publish/pvc-1/uid-1 rw - devtmpfs udev rw", "I/O error, dev sdo, sector 1", "pvc-1", "pod shop/db-0"},
		{"a directory on the node's disk", "91 30 8:0 /srv" + ofPod + "/dev/sda rw", "I/O error, dev sda, sector 1", "sda", "sda has I/O errors"},
	} {
		t.Run(test.name, func(t *testing.T) {
			env, write := newBootedNode(t)
			env.Pods = &nodepods.Index{}
			env.Pods.Replace(map[string]nodepods.Pod{"uid-1": {Namespace: "shop", Name: "db-0"}})
			put(t, env, devices)
			put(t, env, map[string]string{mountTable: rootMount + test.mounts})
			c := checktest.Start(t, Check.Settings(), env)
			c.Run(t)
			write(3, test.message)
			isVolume := test.subject == "pvc-1"
			if got := c.Run(t).Expect(test.subject, health.Warning, test.want); (got.Fault == fault.Volume) != isVolume {
				t.Errorf("the fault is %s", got.Fault)
			}
			put(t, env, map[string]string{mountTable: rootMount})
			for range 2 {
				write(3, test.message)
				if got := c.Run(t); isVolume && len(got.Verdicts) != 1 {
					t.Errorf("after the volume has left: %+v", got.Verdicts)
				}
			}
		})
	}
}

func TestKillNamesItsVictim(t *testing.T) {
	const uid = "0b6f2c1e-0000-4000-8000-000000000001"
	env, write := newBootedNode(t)
	env.Pods = &nodepods.Index{}
	env.Pods.Replace(map[string]nodepods.Pod{uid: {Namespace: "shop", Name: "db-0", MemoryLimit: 100 << 20}})
	c := checktest.Start(t, Check.Settings(), env)
	c.Run(t)
	for group, want := range map[string]string{
		"/kubepods/pod" + uid + "/4f":  "in pod shop/db-0 with a limit of 100 MiB",
		"/system.slice/backup.service": "in backup.service",
	} {
		write(3, "oom-kill:constraint=CONSTRAINT_NONE,global_oom,task_memcg="+group+",task=python,pid=7,uid=0")
		c.Run(t).Expect("python", health.Warning, want)
	}
}
