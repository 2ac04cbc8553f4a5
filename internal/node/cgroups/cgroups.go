// Package cgroups finds out how much of a resource each pod and service of the node uses, from cgroups v1 and v2.
package cgroups

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// maxGroups is how many directories are visited. Those below a pod or a service do not count.
const maxGroups = 2000

// Owner is a pod or a unit of systemd.
type Owner struct {
	PodUID string
	Unit   string
}

// podGroup matches the names of both cgroup drivers. The UID of a static pod has no separators.
var podGroup = regexp.MustCompile(`[/-]pod([0-9a-f]{8}[0-9a-f_-]{24,28})`)

// OwnerOf returns to whom a cgroup belongs.
func OwnerOf(path string) (Owner, bool) {
	if match := podGroup.FindStringSubmatch(path); match != nil {
		return Owner{PodUID: strings.ReplaceAll(match[1], "_", "-")}, true
	}
	for name := range strings.SplitSeq(path, "/") {
		if kind := filepath.Ext(name); kind == ".service" || kind == ".scope" {
			return Owner{Unit: name}, true
		}
	}
	return Owner{}, false
}

// counter says where a cgroup has its use of a resource.
type counter struct {
	controller string // the hierarchy in v1
	file       string
	keys       []string // whose numbers are added; none if the file has one number
	scale      float64  // to bytes, seconds or tasks
}

// Memory is counted without the page cache, which the kernel can reclaim.
var (
	countersV1 = map[fault.Resource]counter{
		fault.Memory:     {"memory", "memory.stat", []string{"total_rss", "total_shmem"}, 1},
		fault.Processors: {"cpuacct", "cpuacct.usage", nil, 1e-9},
		fault.ProcessIDs: {"pids", "pids.current", nil, 1},
		fault.DiskIO:     {"blkio", "blkio.throttle.io_service_bytes_recursive", []string{"Read", "Write"}, 1},
	}
	countersV2 = map[fault.Resource]counter{
		fault.Memory:     {"", "memory.stat", []string{"anon", "shmem"}, 1},
		fault.Processors: {"", "cpu.stat", []string{"usage_usec"}, 1e-6},
		fault.ProcessIDs: {"", "pids.current", nil, 1},
		fault.DiskIO:     {"", "io.stat", []string{"rbytes", "wbytes"}, 1},
	}
)

// Usage returns what each owner uses, given the path of /sys. For processors and disks that is the total since it has started.
// What cannot be read before ctx ends is left out.
func Usage(ctx context.Context, sys string, resource fault.Resource) map[Owner]float64 {
	root := filepath.Join(sys, "fs/cgroup")
	c := countersV1[resource]
	if _, err := os.Stat(filepath.Join(root, "cgroup.controllers")); err == nil {
		c = countersV2[resource]
	}
	hierarchy := os.DirFS(filepath.Join(root, c.controller))
	usage := map[Owner]float64{}
	visited := 0
	_ = fs.WalkDir(hierarchy, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return fs.SkipDir // it has just been removed
		}
		if !entry.IsDir() {
			return nil
		}
		visited++
		if visited > maxGroups || ctx.Err() != nil {
			return fs.SkipAll
		}
		owner, found := OwnerOf(path)
		if !found {
			return nil
		}
		if content, err := fs.ReadFile(hierarchy, path+"/"+c.file); err == nil {
			usage[owner] += c.parse(string(content))
		}
		return fs.SkipDir
	})
	return usage
}

func (c counter) parse(content string) (sum float64) {
	key := ""
	for word := range strings.FieldsSeq(strings.ReplaceAll(content, "=", " ")) {
		if len(c.keys) == 0 || slices.Contains(c.keys, key) {
			number, _ := strconv.ParseFloat(word, 64)
			sum += number * c.scale
		}
		key = word
	}
	return sum
}
