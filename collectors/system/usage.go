package system

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/prometheus/procfs"
	"github.com/prometheus/procfs/blockdevice"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/node/cgroups"
)

const (
	sampleTime = 500 * time.Millisecond // over which rates are measured

	// minBusy is the share of the time of all processors. Below it, the tasks that wait are at their own CPU limit.
	minBusy = 0.8

	// A disk that is slow with fewer requests than these is not slow because of a user.
	minOperations = 50      // per second
	minBytes      = 5 << 20 // per second
	maxDisks      = 4
)

type accounts = map[cgroups.Account]cgroups.Use

// findUsers returns at most one ranking, or one for each busy disk.
func (c *checker) findUsers(ctx context.Context, resource fault.Resource) []topUsers {
	switch resource {
	case fault.Memory:
		return c.findMemoryUsers(cgroups.Read(ctx, c.env.Files.Sys, resource).Accounts())
	case fault.ProcessIDs:
		count, _ := c.countThreads()
		threads := cgroups.Read(ctx, c.env.Files.Sys, resource).Accounts()
		return rank("", c.usersOf(threads, float64(count), nil, text.Count))
	case fault.DiskIO:
		before := c.readDisks()
		rates, seconds := c.sample(ctx, resource)
		return c.findDiskUsers(rates, before, c.readDisks(), seconds)
	default:
		before, _ := c.proc.Stat()
		rates, _ := c.sample(ctx, resource)
		after, _ := c.proc.Stat()
		return c.findProcessorUsers(rates, busyShare(before.CPUTotal, after.CPUTotal), len(after.CPU))
	}
}

// sample returns the use per second, and how long it has measured.
func (c *checker) sample(ctx context.Context, resource fault.Resource) (rates accounts, seconds float64) {
	began := time.Now()
	earlier := cgroups.Read(ctx, c.env.Files.Sys, resource)
	if len(earlier) == 0 {
		return nil, 0
	}
	wake.Sleep(ctx, sampleTime)
	between := time.Since(began).Seconds()
	rates = cgroups.Read(ctx, c.env.Files.Sys, resource).Since(earlier, between).Accounts()
	return rates, time.Since(began).Seconds()
}

// usersOf divides what is in use among the owners, others with a name, and nobody. Without any cgroup, it is not known
// what has no owner.
func (c *checker) usersOf(owners accounts, inUse float64, others map[string]float64, describe func(float64) string) []user {
	if len(owners) == 0 {
		return nil
	}
	amounts := map[string]float64{}
	maps.Copy(amounts, others)
	for account, use := range owners {
		amounts[c.nameOf(account.Owner)] += use.Amount
	}
	known := 0.0
	for _, amount := range amounts {
		known += amount
	}
	amounts[withoutOwner] = inUse - known
	var users []user
	for name, amount := range amounts {
		if amount > 0 {
			users = append(users, user{name, amount / max(inUse, known), describe(amount)})
		}
	}
	return users
}

func (c *checker) findMemoryUsers(owners accounts) []topUsers {
	memory, err := c.proc.Meminfo()
	if err != nil || memory.MemTotalBytes == nil || memory.MemAvailableBytes == nil {
		return nil
	}
	others := map[string]float64{}
	if memory.HugetlbBytes != nil {
		others["reserved huge pages"] = float64(*memory.HugetlbBytes)
	}
	return rank("", c.usersOf(owners, float64(*memory.MemTotalBytes)-float64(*memory.MemAvailableBytes), others, text.Size))
}

// busyShare includes the time that the hypervisor has taken.
func busyShare(before, after procfs.CPUStat) float64 {
	busy := func(s procfs.CPUStat) float64 { return s.User + s.Nice + s.System + s.IRQ + s.SoftIRQ + s.Steal }
	worked := busy(after) - busy(before)
	idle := after.Idle + after.Iowait - before.Idle - before.Iowait
	if worked <= 0 {
		return 0
	}
	return worked / (worked + idle)
}

func (c *checker) findProcessorUsers(owners accounts, busy float64, processors int) []topUsers {
	if busy < minBusy {
		return nil
	}
	return rank("", c.usersOf(owners, busy*float64(processors), nil, func(cores float64) string { return fmt.Sprintf("%.2f cores", cores) }))
}

// disk is a block device that is not made of others, with its totals.
type disk struct {
	name string
	cgroups.Use
}

// readDisks returns the disks by their numbers. A request to device mapper or to an array counts only for the disk below it.
func (c *checker) readDisks() map[string]disk {
	const sectorSize = 512
	kernel, err := blockdevice.NewFS(c.env.Files.Proc, c.env.Files.Sys)
	if err != nil {
		return nil
	}
	devices, _ := kernel.ProcDiskstats() // without them, no user is named
	disks := map[string]disk{}
	for _, d := range devices {
		below, err := os.ReadDir(filepath.Join(c.env.Files.Sys, "block", d.DeviceName, "slaves")) // a partition has no such directory
		if err == nil && len(below) == 0 {
			totals := cgroups.Use{Amount: sectorSize * float64(d.ReadSectors+d.WriteSectors), Operations: float64(d.ReadIOs + d.WriteIOs)}
			disks[fmt.Sprintf("%d:%d", d.MajorNumber, d.MinorNumber)] = disk{d.DeviceName, totals}
		}
	}
	return disks
}

func (c *checker) findDiskUsers(rates accounts, before, after map[string]disk, seconds float64) (rankings []topUsers) {
	if len(rates) == 0 {
		return nil
	}
	for number, d := range after {
		if earlier, existed := before[number]; existed {
			total := cgroups.Use{Amount: (d.Amount - earlier.Amount) / seconds, Operations: (d.Operations - earlier.Operations) / seconds}
			rankings = append(rankings, rank(d.name, c.usersOfDisk(rates, number, total))...)
		}
	}
	slices.SortFunc(rankings, func(a, b topUsers) int { return cmp.Compare(a.device, b.device) })
	return rankings[:min(len(rankings), maxDisks)]
}

// usersOfDisk gives each user the larger of its shares: small synchronous writes use up a disk with few bytes.
func (c *checker) usersOfDisk(rates accounts, device string, total cgroups.Use) (users []user) {
	uses := map[string]cgroups.Use{}
	var owned cgroups.Use
	for account, use := range rates {
		if account.Device == device {
			uses[c.nameOf(account.Owner)] = use
			owned.Amount += use.Amount
			owned.Operations += use.Operations
		}
	}
	// The kernel merges requests, and adds those for the journal, so only bytes can be without an owner.
	uses[withoutOwner] = cgroups.Use{Amount: total.Amount - owned.Amount}
	for name, use := range uses {
		u := user{name: name, amount: text.Size(use.Amount) + "/s"}
		if use.Amount >= minBytes {
			u.share = use.Amount / max(total.Amount, owned.Amount)
		}
		if use.Operations >= minOperations {
			u.share = max(u.share, use.Operations/max(total.Operations, owned.Operations))
			u.amount += fmt.Sprintf(" in %.0f operations/s", use.Operations)
		}
		users = append(users, u)
	}
	return users
}
