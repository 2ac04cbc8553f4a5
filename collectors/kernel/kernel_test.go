package kernel

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/real"
)

// examples are messages of real kernels, from 4.19 to 6.18, with the kind and subject of their event.
var examples = map[string]string{
	"I/O error, dev sda, sector 2048 op 0x1:(WRITE) flags 0x800 phys_seg 1 prio class 2":                                       "io_error sda",
	"blk_update_request: critical medium error, dev nvme0n1, sector 222053776 op 0x0:(READ) flags 0x0 phys_seg 1 prio class 0": "io_error nvme0n1",
	"blk_update_request: I/O error, dev fd0, sector 0 op 0x0:(READ) flags 0x0 phys_seg 1 prio class 0":                         "",
	"I/O error, dev loop3, sector 0 op 0x0:(READ) flags 0x80700 phys_seg 1 prio class 2":                                       "",
	"operation not supported error, dev loop0, sector 0 op 0x9:(WRITE_ZEROES) flags 0x800 phys_seg 0 prio class 2":             "",
	"critical target error, dev sdb, sector 0 op 0x3:(DISCARD) flags 0x800 phys_seg 1 prio class 0":                            "",
	"nvme nvme1: I/O 778 QID 8 timeout, aborting":                                                                              "device_reset nvme1",
	"nvme nvme0: I/O tag 627 (a273) opcode 0x1 (I/O Cmd) QID 5 timeout, reset controller":                                      "device_reset nvme0",
	"nvme nvme0: controller is down; will reset: CSTS=0xffffffff, PCI_STATUS=0x10":                                             "device_reset nvme0",
	"nvme nvme0: I/O 12 QID 3 timeout, completion polled":                                                                      "",
	"ata3: hard resetting link":                                                                                     "device_reset ata3",
	"nvme nvme0: Disabling device after reset failure: -19":                                                         "device_removed nvme0",
	"nvme nvme0: Removing after probe failure status: -19":                                                          "device_removed nvme0",
	"mpt3sas_cm0: SAS host is non-operational !!!!":                                                                 "device_reset mpt3sas_cm0",
	"mpt3sas_cm0: log_info(0x31120303): originator(PL), code(0x12), sub_code(0x0303)":                               "",
	"md/raid1:md0: Disk failure on sdb1, disabling device.\\x0amd/raid1:md0: Operation continuing on 1 devices.":    "device_removed sdb1",
	"ata3.00: exception Emask 0x0 SAct 0x40 SErr 0x0 action 0x0":                                                    "", // the I/O error follows
	"ata3: SATA link up 6.0 Gbps (SStatus 133 SControl 300)":                                                        "",
	"EXT4-fs error (device sda1): ext4_lookup:1706: inode #2: comm ls: deleted inode referenced: 12":                "filesystem_error sda1",
	"EXT4-fs (sda1): Remounting filesystem read-only":                                                               "filesystem_error sda1",
	"EXT4-fs (vda): mounted filesystem 00000000-0000-0000-0000-000000000000 r/w without journal. Quota mode: none.": "",
	"EXT4-fs (sdc1): error count since last fsck: 12":                                                               "filesystem_check sdc1",
	"EXT4-fs (sdc1): initial error at time 1576998292: ext4_validate_block_bitmap:376":                              "",
	"BTRFS info (device sda1): bdev /dev/sda1 errs: wr 0, rd 0, flush 0, corrupt 5, gen 0":                          "", // of the past
	"BTRFS info (device dm-0 state EA): forced readonly":                                                            "filesystem_error dm-0",
	"BTRFS error (device sdb1): parent transid verify failed on 1048576 wanted 9 found 7":                           "filesystem_error sdb1",
	"XFS (md125): log I/O error -5":                                                                                 "filesystem_error md125",
	"XFS (md125): Filesystem has been shut down due to log error (0x2).":                                            "filesystem_error md125",
	"XFS (dm-2): Metadata CRC error detected at xfs_agf_read_verify+0xd0/0xf0 [xfs], xfs_agf block 0x1":             "filesystem_error dm-2",
	"XFS (sdc1): Unmounting Filesystem bfdc47fc-10d8-4eed-a562-11a831b3f791":                                        "",
	"INFO: task kworker/u8:1:1234 blocked for more than 122 seconds.":                                               "hung_task kworker/u8:1",
	"INFO: task jbd2/nvme0n1-8:97 blocked in I/O wait for more than 241 seconds.":                                   "hung_task jbd2/nvme0n1-8",
	"watchdog: BUG: soft lockup - CPU#3 stuck for 22s! [kworker/3:1:1234]":                                          "hung_task CPU 3",
	"nfs: server 10.0.0.9 not responding, still trying":                                                             "network_filesystem_timeout NFS server 10.0.0.9",
	"nfs: server files.example.org not responding, timed out":                                                       "network_filesystem_timeout NFS server files.example.org",
	"nfs: server 10.0.0.9 OK":                                                                                                                                       "",
	"e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:":                                                                                                        "network_card_hang eno1",
	"e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:\\x0a TDH <4>":                                                                                           "network_card_hang eno1",
	"igb 0000:01:00.0 enp1s0f0: Detected Tx Unit Hang":                                                                                                              "network_card_hang enp1s0f0",
	"tg3 0000:02:00.0 eth0: transmit timed out, resetting":                                                                                                          "network_card_hang eth0",
	"mlx5_core 0000:03:00.0 ens3f0np0: TX timeout detected":                                                                                                         "network_card_hang ens3f0np0",
	"ice 0000:4b:00.0 eth4: tx_timeout: VSI_num: 16, Q 3, NTC: 0x1, HW_HEAD: 0x1":                                                                                   "network_card_hang eth4",
	"NETDEV WATCHDOG: eno1 (e1000e): transmit queue 0 timed out 5120 ms":                                                                                            "network_card_hang eno1",
	"NETDEV WATCHDOG: eth0 (r8169): transmit queue 0 timed out":                                                                                                     "network_card_hang eth0",
	"r8169 0000:02:00.0 enp2s0: NETDEV WATCHDOG: CPU: 3: transmit queue 0 timed out 5376 ms":                                                                        "network_card_hang enp2s0",
	"e1000e 0000:00:1f.6 eno1: Reset adapter unexpectedly":                                                                                                          "", // the hang was reported before
	"e1000e 0000:00:1f.6 eno1: NIC Link is Up 1000 Mbps Full Duplex, Flow Control: None":                                                                            "",
	"[Hardware Error]: CPU:7 (17:1:1) MC0_STATUS[-|UE|MiscV|AddrV|-|-|-|-|Poison|-]: 0xbc00080001010135":                                                            "hardware_error CPU 7",
	"[Hardware Error]: CPU:7 (17:1:1) MC15_STATUS[Over|CE|MiscV|AddrV|-|-|SyndV|CECC|-|-]: 0xdc2040000000011b":                                                      "",
	"mce: [Hardware Error]: CPU 2: Machine Check: 0 Bank 5: bea0000000000108":                                                                                       "hardware_error CPU 2",
	"mce: [Hardware Error]: CPU 0: Machine Check: 0 Bank 20: dc2030000001085b":                                                                                      "", // corrected
	"{1}[Hardware Error]: event severity: recoverable":                                                                                                              "hardware_error firmware",
	"{1}[Hardware Error]: event severity: corrected":                                                                                                                "",
	"Memory failure: 0x1251d6: recovery action for dirty LRU page: Recovered":                                                                                       "hardware_error memory",
	"EDAC MC0: 1 UE memory read error on CPU_SrcID#0_MC#0_Chan#1_DIMM#0 (channel:1 slot:0 page:0x320 offset:0x0 grain:32)":                                          "hardware_error memory",
	"EDAC MC0: 1 CE memory read error on CPU_SrcID#0_Channel#0_DIMM#0 (channel:0 slot:0 page:0x320 offset:0x0 grain:32 syndrome:0x0)":                               "hardware_error memory",
	"NVRM: Xid (PCI:0000:3b:00): 79, pid='<unknown>', name=<unknown>, GPU has fallen off the bus.":                                                                  "gpu_error GPU 0000:3b:00",
	"NVRM: Xid (PCI:0000:3b:00): 31, pid=4242, name=python3, Ch 00000008, intr 00000000. MMU Fault":                                                                 "",
	"nf_conntrack: nf_conntrack: table full, dropping packet":                                                                                                       "conntrack_full conntrack",
	"nf_conntrack: nf_conntrack: table full in netns 4026532315, dropping packet":                                                                                   "", // of a container
	"NVRM: Xid (PCI:0000:3b:00): 48, pid=4242, An uncorrectable double bit error (DBE) has been detected on GPU":                                                    "gpu_error GPU 0000:3b:00",
	"NVRM: Xid (PCI:0000:3b:00): 94, pid=4711, name=python3, Contained: SM (0x1). RST: No, D-RST: No":                                                               "gpu_error GPU 0000:3b:00",
	"NVRM: GPU 0000:3b:00.0: GPU has fallen off the bus.":                                                                                                           "gpu_error GPU 0000:3b:00",
	"NVRM: The NVIDIA GPU 0000:b3:00.0\\x0aNVRM: (PCI ID: 10de:26b5) installed in this system has\\x0aNVRM: fallen off the bus":                                     "gpu_error GPU 0000:b3:00",
	" session19: session recovery timed out after 120 secs":                                                                                                         "device_reset iSCSI session19",
	"neighbour: arp_cache: neighbor table overflow!":                                                                                                                "neighbours_full neighbour table",
	"oom-kill:constraint=CONSTRAINT_MEMCG,nodemask=(null),cpuset=x,mems_allowed=0,oom_memcg=/kubepods.slice,task_memcg=/kubepods.slice/a,task=java,pid=7134,uid=10": "oom_kill java",
	"oom-kill:constraint=CONSTRAINT_NONE,nodemask=(null),cpuset=/,mems_allowed=0,global_oom,task_memcg=/kubepods/x,task=java,pid=7134,uid=10":                       "oom_kill java",
	"oom-kill:constraint=CONSTRAINT_MEMCG,nodemask=(null),cpuset=x,mems_allowed=0-1,oom_memcg=/kubepods/x,task_memcg=/kubepods/x,task=my app,pid=461754,uid=0":      "oom_kill my app",
}

func TestTable(t *testing.T) {
	found := map[*event]bool{}
	for message, want := range examples {
		got := ""
		e, subject, details := classify(message)
		if e != nil {
			found[e] = true
			if e.damage != noDamage && !mayBeAboutDamage(message) {
				t.Errorf("%s: an agent that starts later would skip it", message)
			}
			got = e.kind + " " + subject
		}
		if got != want || e != nil && !strings.HasSuffix(message, details) {
			t.Errorf("%s: %q, want %q; details: %s", message, got, want, details)
		}
	}
	for _, e := range knownEvents {
		if !found[e] {
			t.Errorf("no example of %v", e.pattern)
		}
	}
}

// newNode returns a node that has a regular file instead of the device, and a function that appends
// messages to it.
func newNode(t *testing.T) (*check.Env, func(priority int, messages ...string)) {
	t.Helper()
	env := checktest.Env()
	env.Files.Root = t.TempDir()
	if err := os.Mkdir(env.Files.Path("/dev"), 0o700); err != nil {
		t.Fatal(err)
	}
	return env, func(priority int, messages ...string) {
		t.Helper()
		f, err := os.OpenFile(env.Files.Path(logFile), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		for _, message := range messages {
			fmt.Fprintf(f, "%d,1,5140900,-;%s\n SUBSYSTEM=block\n DEVICE=b8:0\n", priority, message)
		}
	}
}

func TestProblemsComeAndGo(t *testing.T) {
	env, write := newNode(t)
	write(3, "I/O error, dev sdx, sector 1") // before the check was started
	c := checktest.Start(t, Check.Settings(), env)
	now := time.Now()
	c.Now = func() time.Time { return now }
	c.Run(t).Expect("log", health.OK)

	container := "oom-kill:constraint=CONSTRAINT_MEMCG,oom_memcg=/a,task_memcg=/a,task=java,pid=1,uid=0"
	write(3, "I/O error, dev sda, sector 1", "EXT4-fs (sda): Remounting filesystem read-only", "I/O error, dev sda, sector 2", container)
	write(11, "I/O error, dev sdy, sector 1") // by a program
	for range 2 {
		got := c.Run(t)
		got.Expect("sda", health.Critical, "sda is read-only after a file system error: 1 in the last 10 min",
			"; has I/O errors: 2 in the last 10 min, latest message: I/O error, dev sda, sector 2")
		got.Expect("java", health.OK)
		got.Has(2, "events_total", "io_error")
		got.Has(0, "events_total", "hung_task")
		if len(got.Verdicts) != 3 {
			t.Errorf("%+v", got.Verdicts)
		}
		now = now.Add(5 * time.Minute)
	}
	write(3, container, container, "EXT4-fs (sdc1): error count since last fsck: 12")
	if got := c.Run(t); got.Verdict("sda").Subject != "" {
		t.Error("sda is still reported")
	}
	write(3, container)
	if v := c.Run(t).Expect("java", health.Warning, "java keeps being killed at its memory limit: 3 in"); v.Findings[0].Fault != fault.OutOfMemoryKind.Name {
		t.Errorf("%+v", v)
	}
	// All pods together have reached their limit.
	write(3, strings.Replace(container, "oom_memcg=/a", "oom_memcg=/kubepods", 1))
	c.Run(t).Expect("java", health.Warning, "; was killed because the node had no memory left: 1 in")

	now = now.Add(23 * time.Hour)
	c.Run(t).Expect("sdc1", health.Warning, "sdc1 has had file system errors and needs fsck: 1 in the last 25 h")
	now = now.Add(2 * time.Hour)
	if got := c.Run(t); len(got.Verdicts) != 1 {
		t.Errorf("the kernel has not repeated it: %+v", got.Verdicts)
	}
}

// A server that responds again is still mentioned, but is no cause of anything.
func TestFileServerRespondsAgain(t *testing.T) {
	env, write := newNode(t)
	write(6, "booted")
	c := checktest.Start(t, Check.Settings(), env)
	c.Run(t)
	for _, step := range []struct {
		message string
		breaks  fault.Name
	}{
		{"nfs: server 10.0.0.9 not responding, still trying", fault.Kubelet},
		{"nfs: server 10.0.0.8 OK", fault.Kubelet},
		{"nfs: server 10.0.0.9 OK", fault.Nothing},
		{"nfs: server 10.0.0.9 not responding, still trying", fault.Kubelet},
	} {
		write(5, step.message)
		v := c.Run(t).Expect("NFS server 10.0.0.9", health.Warning, "NFS server 10.0.0.9 does not respond")
		if !slices.Equal(v.Breaks, []fault.Name{step.breaks}) {
			t.Errorf("after %q it breaks %q, want %s", step.message, v.Breaks, step.breaks)
		}
	}
}

func TestSubjectsAreBounded(t *testing.T) {
	env, write := newNode(t)
	write(6, "booted")
	c := checktest.Start(t, Check.Settings(), env)
	c.Run(t)
	for i := range 100 {
		write(3, fmt.Sprintf("INFO: task worker-%d:%d blocked for more than 122 seconds.", i, i))
	}
	got := c.Run(t)
	got.Expect("worker-0", health.Warning)
	got.Expect("others", health.Warning, "hangs in the kernel: 80 in")
	if len(got.Verdicts) != maxProblems+2 {
		t.Errorf("%d verdicts", len(got.Verdicts))
	}
}

func TestWithoutLog(t *testing.T) {
	env, _ := newNode(t)
	if _, err := Check.Settings().Start(env); !errors.Is(err, check.ErrAbsent) {
		t.Errorf("no file: %v", err)
	}
	if err := os.Symlink("/dev/null", env.Files.Path(logFile)); err != nil {
		t.Fatal(err)
	}
	if _, err := Check.Settings().Start(env); !errors.Is(err, check.ErrAbsent) {
		t.Errorf("another device: %v", err)
	}
	env, _ = newNode(t)
	if err := os.Mkdir(env.Files.Path(logFile), 0o700); err != nil {
		t.Fatal(err)
	}
	checktest.Start(t, Check.Settings(), env).Run(t).Expect("log", health.Unknown, "the kernel's log cannot be read: is a directory")
}

// TestThisMachine reads the real log, which may not be allowed.
func TestThisMachine(t *testing.T) {
	c := checktest.Start(t, Check.Settings(), checktest.Env())
	c.Run(t)
	v := c.Run(t).Verdict("log")
	forbidden := strings.Contains(v.Reason, "not permitted") || strings.Contains(v.Reason, "denied")
	if v.Status != health.OK && !forbidden {
		t.Errorf("%+v", v)
	}
}

// TestRealDisk breaks a file system, which the kernel reports.
func TestRealDisk(t *testing.T) {
	disk := real.NeedLoopDisk(t, 32<<20)
	c := checktest.Start(t, Check.Settings(), checktest.Env())
	c.Run(t)
	if err := disk.Break(); err != nil {
		t.Fatal(err)
	}
	name := filepath.Base(disk.Device)
	c.Await(t, name, health.Critical)
}

func TestKillBreaksOnlyWhatItsVictimProvides(t *testing.T) {
	env, write := newNode(t)
	write(6, "booted")
	c := checktest.Start(t, Check.Settings(), env)
	c.Run(t)
	for process, want := range map[string]fault.Name{
		"netdata":         fault.Nothing,
		"nginx":           fault.Nothing,
		"etcd-backup":     fault.Nothing,
		"kubelet-csr-app": fault.Nothing,
		"netd":            fault.Overlay,
	} {
		kill := "oom-kill:constraint=CONSTRAINT_MEMCG,oom_memcg=/kubepods/p,task_memcg=/kubepods/p,task=" + process + ",pid=1,uid=0"
		write(3, kill, kill, kill)
		v := c.Run(t).Expect(process, health.Warning, "keeps being killed at its memory limit")
		if !slices.Equal(v.Breaks, []fault.Name{want}) {
			t.Errorf("%s breaks %q, want %s", process, v.Breaks, want)
		}
	}
}

func TestFullNeighbourTableIsExhausted(t *testing.T) {
	env, write := newNode(t)
	write(6, "booted")
	c := checktest.Start(t, Check.Settings(), env)
	c.Run(t)
	write(4, slices.Repeat([]string{"neighbour: arp_cache: neighbor table overflow!"}, 10)...)
	if v := c.Run(t).Expect("neighbour table", health.Warning); !v.Exhausted {
		t.Errorf("got %+v", v)
	}
}
