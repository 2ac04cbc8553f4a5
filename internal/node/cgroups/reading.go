package cgroups

import (
	"context"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// maxGroups is how many directories are visited. Those below a pod or a service do not count.
const maxGroups = 2000

// Account is the use of a resource by one owner.
type Account struct {
	Owner
	Device string // of fault.DiskIO, such as "8:0". A request to device mapper counts for the device below it, too
}

// Use is an amount of bytes, seconds or tasks.
type Use struct {
	Amount     float64
	Operations float64 // of fault.DiskIO
}

func (u Use) plus(factor float64, other Use) Use {
	return Use{u.Amount + factor*other.Amount, u.Operations + factor*other.Operations}
}

// counter says where a cgroup has its use of a resource.
type counter struct {
	file          string
	keys          []string // whose numbers are added; none if the file has one number
	scale         float64  // to Use.Amount; 0: they are Use.Operations
	isForEachDisk bool
}

var (
	controllersV1 = map[fault.Resource]string{fault.Memory: "memory", fault.Processors: "cpuacct", fault.ProcessIDs: "pids", fault.DiskIO: "blkio"}

	// Memory is counted without the caches, which the kernel can reclaim.
	countersV1 = map[fault.Resource][]counter{
		fault.Memory:     {{"memory.stat", []string{"total_rss", "total_shmem"}, 1, false}},
		fault.Processors: {{"cpuacct.usage", nil, 1e-9, false}},
		fault.ProcessIDs: {{"pids.current", nil, 1, false}},
		fault.DiskIO: {
			{"blkio.throttle.io_service_bytes_recursive", []string{"Read", "Write"}, 1, true},
			{"blkio.throttle.io_serviced_recursive", []string{"Read", "Write"}, 0, true},
		},
	}
	countersV2 = map[fault.Resource][]counter{
		fault.Memory:     {{"memory.stat", []string{"anon", "shmem", "slab_unreclaimable", "pagetables", "kernel_stack", "sock"}, 1, false}},
		fault.Processors: {{"cpu.stat", []string{"usage_usec"}, 1e-6, false}},
		fault.ProcessIDs: {{"pids.current", nil, 1, false}},
		fault.DiskIO:     {{"io.stat", []string{"rbytes", "wbytes"}, 1, true}, {"io.stat", []string{"rios", "wios"}, 0, true}},
	}
)

// Reading has the counters of the cgroups that have an owner, by path. Those of processors and disks are totals.
type Reading map[string]group

type group struct {
	owner  Owner
	within Owner          // whose counters include these, as those of containerd may include pods; mostly zero
	uses   map[string]Use // by device
}

// Read takes the path of /sys. It returns nil if it cannot read all cgroups.
func Read(ctx context.Context, sys string, resource fault.Resource) Reading {
	root := filepath.Join(sys, "fs/cgroup")
	counters := countersV2[resource]
	if _, err := os.Stat(filepath.Join(root, "cgroup.controllers")); err != nil {
		root = filepath.Join(root, controllersV1[resource])
		counters = countersV1[resource]
	}
	hierarchy := os.DirFS(root)
	reading := Reading{}
	visited := 0
	_ = fs.WalkDir(hierarchy, ".", func(dir string, entry fs.DirEntry, err error) error {
		if err != nil {
			return fs.SkipDir // it has just been removed
		}
		if !entry.IsDir() || dir == "." {
			return nil
		}
		owner, hasOwner := ownerOfDirectory(dir)
		within := reading.ownerAbove(dir)
		holdsPods := strings.Contains(dir, "kubepods")
		isPart := hasOwner && owner == within
		if isPart && !holdsPods {
			return fs.SkipDir
		}
		if visited++; visited > maxGroups || ctx.Err() != nil {
			reading = nil
			return fs.SkipAll
		}
		if hasOwner && !isPart {
			reading[dir] = group{owner, within, readUses(hierarchy, dir, counters)}
		}
		if owner.PodUID != "" {
			return fs.SkipDir
		}
		return nil
	})
	return reading
}

// ownerOfDirectory also knows the services of nodes without systemd, such as /podruntime/etcd of Talos and /openrc.k3s.
func ownerOfDirectory(dir string) (Owner, bool) {
	if owner, found := OwnerOf("/" + dir); found {
		return owner, true
	}
	names := strings.SplitN(dir, "/", 3)
	service := "/" + path.Join(names[:min(len(names), 2)]...)
	isOnlyGroup := strings.Contains(service, ".slice") || strings.Contains(service, "kubepods")
	return Owner{Unit: text.ShortenIDs(service)}, !isOnlyGroup
}

func (r Reading) ownerAbove(dir string) Owner {
	for dir != "." {
		dir = path.Dir(dir)
		if g, found := r[dir]; found {
			return g.owner
		}
	}
	return Owner{}
}

func readUses(hierarchy fs.FS, dir string, counters []counter) map[string]Use {
	uses := map[string]Use{}
	for _, c := range counters {
		content, _ := fs.ReadFile(hierarchy, dir+"/"+c.file) // the controller may be off for this cgroup
		for line := range strings.Lines(string(content)) {
			device := ""
			if c.isForEachDisk {
				device, line, _ = strings.Cut(line, " ")
			}
			if use := c.parse(line); use != (Use{}) {
				uses[device] = uses[device].plus(1, use)
			}
		}
	}
	return uses
}

func (c counter) parse(line string) Use {
	key := ""
	sum := 0.0
	for word := range strings.FieldsSeq(strings.ReplaceAll(line, "=", " ")) {
		if len(c.keys) == 0 || slices.Contains(c.keys, key) {
			number, _ := strconv.ParseFloat(word, 64)
			sum += number
		}
		key = word
	}
	if c.scale == 0 {
		return Use{Operations: sum}
	}
	return Use{Amount: sum * c.scale}
}

// Since returns the use per second after an earlier reading, of the cgroups that are in both.
func (r Reading) Since(earlier Reading, seconds float64) Reading {
	rates := Reading{}
	for dir, g := range r {
		before, existed := earlier[dir]
		if !existed {
			continue
		}
		rates[dir] = group{g.owner, g.within, map[string]Use{}}
		for device, use := range g.uses {
			rates[dir].uses[device] = Use{}.plus(1/seconds, use.plus(-1, before.uses[device]))
		}
	}
	return rates
}

// Accounts returns what each owner uses itself.
func (r Reading) Accounts() map[Account]Use {
	accounts := map[Account]Use{}
	for _, g := range r {
		for device, use := range g.uses {
			own := Account{g.owner, device}
			accounts[own] = accounts[own].plus(1, use)
			if g.within != (Owner{}) {
				outer := Account{g.within, device}
				accounts[outer] = accounts[outer].plus(-1, use)
			}
		}
	}
	for account, use := range accounts { // the counters are not read at the same moment
		accounts[account] = Use{max(0, use.Amount), max(0, use.Operations)}
	}
	return accounts
}
