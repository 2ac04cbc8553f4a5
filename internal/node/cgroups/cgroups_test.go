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
	want := map[fault.Resource]map[Owner]float64{
		fault.Memory:     {pod: 300},
		fault.Processors: {pod: 2},
		fault.DiskIO:     {pod: 70},
		fault.ProcessIDs: {pod: 12, {Unit: "backup.service"}: 5},
	}
	for version, files := range map[string]map[string]string{
		"v1": {
			"memory" + v1 + "memory.stat":                              "cache 9000\nrss 0\ntotal_rss 200\ntotal_shmem 100\n",
			"cpuacct" + v1 + "cpuacct.usage":                           "2000000000\n",
			"blkio" + v1 + "blkio.throttle.io_service_bytes_recursive": "8:0 Read 30\n8:0 Write 40\n8:0 Total 70\nTotal 70\n",
			"pids" + v1 + "pids.current":                               "12\n",
			"pids/system.slice/backup.service/pids.current":            "5\n",
		},
		"v2": {
			"cgroup.controllers":                       "cpu io memory pids\n",
			v2 + "memory.stat":                         "anon 200\nfile 9000\nshmem 100\n",
			v2 + "cpu.stat":                            "usage_usec 2000000\nuser_usec 1500000\n",
			v2 + "io.stat":                             "8:0 rbytes=10 wbytes=40 rios=1\n8:16 rbytes=20 wbytes=0\n",
			v2 + "pids.current":                        "12\n",
			v2 + "container.scope/pids.current":        "11\n",
			"system.slice/backup.service/pids.current": "5\n",
		},
	} {
		tree := fstest.MapFS{}
		for name, content := range files {
			tree["fs/cgroup/"+name] = &fstest.MapFile{Data: []byte(content)}
		}
		sys := t.TempDir()
		if err := os.CopyFS(sys, tree); err != nil {
			t.Fatal(err)
		}
		for resource := range want {
			if got := Usage(t.Context(), sys, resource); !maps.Equal(got, want[resource]) {
				t.Errorf("%s, %s: got %v, want %v", version, resource, got, want[resource])
			}
		}
	}
}
