package system

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/node/cgroups"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/node/nodepods"
)

func TestUsersAreNamedWhileMemoryIsShort(t *testing.T) {
	const uid = "0b6f2c1e-0000-4000-8000-000000000001"
	env := checktest.Env()
	env.Files.Root = t.TempDir()
	env.Files.Proc = env.Files.Path("/proc")
	env.Files.Sys = env.Files.Path("/sys")
	env.Pods = &nodepods.Index{}
	env.Pods.Replace(map[string]nodepods.Pod{uid: {Namespace: "shop", Name: "db-0"}})
	put := func(name, content string) {
		t.Helper()
		if err := os.MkdirAll(filepath.Dir(env.Files.Path(name)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(env.Files.Path(name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	put("/proc/meminfo", "")
	put("/sys/fs/cgroup/cgroup.controllers", "memory")
	put("/sys/fs/cgroup/system.slice/backup.service/memory.stat", "anon 1073741824")
	put("/sys/fs/cgroup/system.slice/cron.service/memory.stat", "anon 4096")
	c := checktest.Start(t, Check.Settings(), env)
	for _, step := range []struct {
		name, availableMB, hugePages string
		ofPod                        int // MiB
		runsAtOnce                   bool
		want                         string
	}{
		{"enough memory", "3000", "0", 4096, false, ""},
		{"it becomes short", "500", "0", 4096, true, "pod shop/db-0 (4 GiB), backup.service (1 GiB)"},
		{"a small change is not sent", "500", "0", 4000, false, "pod shop/db-0 (4 GiB), backup.service (1 GiB)"},
		{"huge pages", "500", "4300800", 20, false, "reserved huge pages (4.1 GiB)"},
		{"a driver", "500", "0", 20, false, "the kernel and others without an owner (4.23 GiB)"},
		{"enough again", "3000", "0", 0, false, ""},
	} {
		put("/proc/meminfo", "MemTotal: 6000000 kB\nMemAvailable: "+step.availableMB+"000 kB\nHugetlb: "+step.hugePages+" kB\n")
		put("/sys/fs/cgroup/kubepods/pod"+uid+"/memory.stat", "anon "+strconv.Itoa(step.ofPod<<20))
		if looksBad, _ := env.Glance(t.Context()); looksBad != step.runsAtOnce {
			t.Errorf("%s: runs at once: %v", step.name, looksBad)
		}
		if got := c.Run(t).Facts.About("memory").Value; got != step.want {
			t.Errorf("%s: got %q, want %q", step.name, got, step.want)
		}
	}
}

func textOf(rankings []topUsers) string {
	var texts []string
	for _, users := range rankings {
		texts = append(texts, strings.TrimSpace(users.device+" "+users.text))
	}
	return strings.Join(texts, "; ")
}

func TestUsersOfProcessors(t *testing.T) {
	c := &checker{env: &check.Env{Pods: &nodepods.Index{}}}
	for name, test := range map[string]struct {
		cores []float64
		busy  float64
		want  string
	}{
		"one takes most":        {[]float64{3.5, 0.5}, 1, "a.service (3.50 cores)"},
		"one at its own limit":  {[]float64{1}, 0.3, ""},
		"many share them":       {slices.Repeat([]float64{0.4}, 10), 1, ""},
		"the hypervisor":        {[]float64{0.13}, 1, "the kernel and others without an owner (3.87 cores)"},
		"cgroups are not known": {nil, 1, ""},
	} {
		owners := accounts{}
		for i, cores := range test.cores {
			owners[cgroups.Account{Owner: cgroups.Owner{Unit: string(rune('a'+i)) + ".service"}}] = cgroups.Use{Amount: cores}
		}
		if got := textOf(c.findProcessorUsers(owners, test.busy, 4)); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestUsersOfEachDisk(t *testing.T) {
	const mib = 1 << 20
	root := t.TempDir()
	counters := func(number, name string, operations, bytes int) string {
		return fmt.Sprintf("%s %s 0 0 0 0 %d 0 %d 0 0 0 0\n", number, name, operations, bytes/512)
	}
	err := os.CopyFS(root, fstest.MapFS{
		"sys/block/sda/slaves": {Mode: fs.ModeDir}, "sys/block/sdb/slaves": {Mode: fs.ModeDir},
		"sys/block/sdc/slaves": {Mode: fs.ModeDir}, "sys/block/sdd/slaves": {Mode: fs.ModeDir},
		"sys/block/dm-0/slaves/sdb1": {},
		"proc/diskstats": {Data: []byte(counters("8 0", "sda", 160, mib) + counters("8 16", "sdb", 20, 10*mib) + counters("8 17", "sdb1", 20, 10*mib) +
			counters("253 0", "dm-0", 20, 10*mib) + counters("8 32", "sdc", 12, mib) + counters("8 48", "sdd", 900, 90*mib))},
	})
	if err != nil {
		t.Fatal(err)
	}
	c := &checker{env: &check.Env{Pods: &nodepods.Index{}, Files: nodefiles.Files{Proc: root + "/proc", Sys: root + "/sys"}}}
	on := func(device, unit string) cgroups.Account {
		return cgroups.Account{Owner: cgroups.Owner{Unit: unit}, Device: device}
	}
	rates := accounts{
		on("8:0", "small-writes"): {Amount: mib / 4, Operations: 150}, on("8:0", "etcd"): {Amount: mib / 2, Operations: 10},
		on("253:0", "backup"): {Amount: 10 * mib, Operations: 20}, on("8:16", "backup"): {Amount: 10 * mib, Operations: 20},
		on("8:32", "alone-on-a-failing-disk"): {Amount: mib, Operations: 12},
		on("8:48", "beside-a-resync"):         {Amount: 6 * mib, Operations: 60},
	}
	after, before := c.readDisks(), map[string]disk{}
	for number := range after {
		before[number] = disk{}
	}
	const want = "sda small-writes (256 KiB/s in 150 operations/s); sdb backup (10 MiB/s); sdd the kernel and others without an owner (84 MiB/s)"
	if got := textOf(c.findDiskUsers(rates, before, after, 1)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
