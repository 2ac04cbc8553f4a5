package system

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/node/cgroups"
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
		name, available, ofPod string
		runsAtOnce             bool
		want                   string
	}{
		{"enough memory", "500", "4294967296", false, ""},
		{"it becomes short", "50", "4294967296", true, "pod shop/db-0 (4 GiB), backup.service (1 GiB)"},
		{"a small change is not sent", "50", "4500000000", false, "pod shop/db-0 (4 GiB), backup.service (1 GiB)"},
		{"the pod ends", "50", "0", false, "backup.service (1 GiB)"},
		{"enough again", "500", "0", false, ""},
	} {
		put("/proc/meminfo", "MemTotal: 1000 kB\nMemAvailable: "+step.available+" kB\n")
		put("/sys/fs/cgroup/kubepods/pod"+uid+"/memory.stat", "anon "+step.ofPod)
		if looksBad, _ := env.Glance(t.Context()); looksBad != step.runsAtOnce {
			t.Errorf("%s: runs at once: %v", step.name, looksBad)
		}
		if got := c.Run(t).Facts.About("memory").Value; got != step.want {
			t.Errorf("%s: got %q, want %q", step.name, got, step.want)
		}
	}
}

func TestIdleServiceIsNotNamedForCPU(t *testing.T) {
	c := &checker{env: &check.Env{Pods: &nodepods.Index{}}}
	for cores, want := range map[float64]string{0.02: "", 0.1: "backup.service (0.10 cores)"} {
		if got := c.rank(fault.Processors, map[cgroups.Owner]float64{{Unit: "backup.service"}: cores}).text; got != want {
			t.Errorf("with %v cores: %q, want %q", cores, got, want)
		}
	}
}
