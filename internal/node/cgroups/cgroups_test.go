package cgroups

import (
	"maps"
	"os"
	"testing"
	"testing/fstest"

	"github.com/grapevine-mesh/grapevine/internal/fault"
)

func TestUsage(t *testing.T) {
	const (
		v1 = "/kubepods/burstable/pod0b6f2c1e-0000-4000-8000-000000000001/"
		v2 = "kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod0b6f2c1e_0000_4000_8000_000000000001.slice/"
	)
	pod := Owner{PodUID: "0b6f2c1e-0000-4000-8000-000000000001"}
	want := map[fault.Resource]map[Account]Use{
		fault.Memory:     {{Owner: pod}: {Amount: 300}},
		fault.Processors: {{Owner: pod}: {Amount: 2}},
		fault.DiskIO:     {{pod, "8:0"}: {50, 3}, {pod, "8:16"}: {20, 0}},
		fault.ProcessIDs: {{Owner: pod}: {Amount: 12}, {Owner: Owner{Unit: "backup.service"}}: {Amount: 5}},
	}
	for version, files := range map[string]map[string]string{
		"v1": {
			"memory" + v1 + "memory.stat":                              "cache 9000\nrss 0\ntotal_rss 200\ntotal_shmem 100\n",
			"cpuacct" + v1 + "cpuacct.usage":                           "2000000000\n",
			"blkio" + v1 + "blkio.throttle.io_service_bytes_recursive": "8:0 Read 10\n8:0 Write 40\n8:0 Total 50\n8:16 Read 20\nTotal 70\n",
			"blkio" + v1 + "blkio.throttle.io_serviced_recursive":      "8:0 Read 1\n8:0 Write 2\n8:0 Total 3\nTotal 3\n",
			"pids" + v1 + "pids.current":                               "12\n",
			"pids/system.slice/backup.service/pids.current":            "5\n",
		},
		"v2": {
			"cgroup.controllers":                       "cpu io memory pids\n",
			v2 + "memory.stat":                         "anon 200\nfile 9000\nshmem 100\n",
			v2 + "cpu.stat":                            "usage_usec 2000000\nuser_usec 1500000\n",
			v2 + "io.stat":                             "8:0 rbytes=10 wbytes=40 rios=1 wios=2\n8:16 rbytes=20 wbytes=0\n",
			v2 + "pids.current":                        "12\n",
			v2 + "container.scope/pids.current":        "11\n",
			"system.slice/backup.service/pids.current": "5\n",
		},
	} {
		sys := newSys(t, files)
		for resource := range want {
			if got := Read(t.Context(), sys, resource).Accounts(); !maps.Equal(got, want[resource]) {
				t.Errorf("%s, %s: got %v, want %v", version, resource, got, want[resource])
			}
		}
	}
}

func newSys(t *testing.T, files map[string]string) string {
	tree := fstest.MapFS{}
	for name, content := range files {
		tree["fs/cgroup/"+name] = &fstest.MapFile{Data: []byte(content)}
	}
	sys := t.TempDir()
	if err := os.CopyFS(sys, tree); err != nil {
		t.Fatal(err)
	}
	return sys
}

// The counter of a cgroup includes those below it.
func TestEachTaskHasOneOwner(t *testing.T) {
	const (
		uid       = "0b6f2c1e-0000-4000-8000-000000000001"
		container = "system.slice/containerd.service/kubepods-burstable-pod0b6f2c1e_0000_4000_8000_000000000001.slice:cri-containerd:"
	)
	for name, c := range map[string]struct {
		tasks map[string]string
		want  map[string]float64
	}{
		"Talos": {
			map[string]string{
				"init": "1", "podruntime": "50", "podruntime/etcd": "30", "podruntime/kubelet": "20", "system": "7", "system/apid": "7", "system/apid/part": "2",
				"kubepods": "9", "kubepods/burstable": "9", "kubepods/burstable/pod" + uid: "9",
			},
			map[string]float64{"/init": 1, "/podruntime/etcd": 30, "/podruntime/kubelet": 20, "/system/apid": 7, uid: 9},
		},
		"pods below containerd": {
			map[string]string{"system.slice": "100", "system.slice/containerd.service": "100", container + "a": "60", container + "b": "30"},
			map[string]float64{"containerd.service": 10, uid: 90},
		},
		"pods below the kubelet": {
			map[string]string{"kubelet": "10", "kubelet/kubepods": "9", "kubelet/kubepods/pod" + uid: "9"},
			map[string]float64{"/kubelet": 1, uid: 9},
		},
	} {
		files := map[string]string{"cgroup.controllers": "pids"}
		for dir, tasks := range c.tasks {
			files[dir+"/pids.current"] = tasks
		}
		got := map[string]float64{}
		for account, use := range Read(t.Context(), newSys(t, files), fault.ProcessIDs).Accounts() {
			if use.Amount > 0 {
				got[account.Unit+account.PodUID] = use.Amount
			}
		}
		if !maps.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestRatesLeaveOutWhatStartsOrEnds(t *testing.T) {
	read := func(files map[string]string) Reading {
		files["cgroup.controllers"] = "io"
		return Read(t.Context(), newSys(t, files), fault.DiskIO)
	}
	earlier := read(map[string]string{"a.service/io.stat": "8:0 wbytes=100 wios=1", "ends.service/io.stat": "8:0 wbytes=900"})
	later := read(map[string]string{"a.service/io.stat": "8:0 wbytes=300 wios=5", "starts.service/io.stat": "8:0 wbytes=900"})
	if got := later.Since(earlier, 2).Accounts(); !maps.Equal(got, map[Account]Use{{Owner{Unit: "a.service"}, "8:0"}: {100, 2}}) {
		t.Errorf("got %v", got)
	}
}
