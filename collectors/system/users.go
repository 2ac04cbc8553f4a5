package system

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/cgroups"
)

const (
	maxUsers   = 3
	sampleTime = 500 * time.Millisecond // over which rates are measured
	minCores   = 0.1                    // who uses less starves nobody: the shortage is over, or the hypervisor causes it

	// A resource is short from these values on. They are below the limits of findings, because a starved node may fall
	// silent, and its last frame is then the only evidence.
	shortPIDs     = 0.7 // share in use
	shortCPU      = 50  // percent of the last 10 s in which tasks waited
	shortIO       = 20  // likewise
	shortLoadEach = 2   // load average for each CPU, on kernels that do not measure pressure
)

// topUsers are the largest users of a resource.
type topUsers struct {
	first  cgroups.Owner
	amount float64 // of the first
	text   string
}

func (c *checker) isShort(resource fault.Resource) bool {
	switch resource {
	case fault.Memory:
		available, err := c.readAvailableMemory()
		return err == nil && available < minAvailable
	case fault.ProcessIDs:
		count, err := c.countThreads()
		return err == nil && c.threadLimit > 0 && float64(count) > shortPIDs*float64(c.threadLimit)
	case fault.DiskIO:
		return c.hasPressure("io", shortIO)
	default:
		return c.hasPressure("cpu", shortCPU)
	}
}

func (c *checker) hasPressure(file string, percent float64) bool {
	if stats, err := c.proc.PSIStatsForResource(file); err == nil && stats.Some != nil {
		return stats.Some.Avg10 >= percent
	}
	load, err := c.proc.LoadAvg()
	return err == nil && load.Load1 >= shortLoadEach*float64(runtime.NumCPU())
}

// isNewlyShort reports whether a resource has become short since the last run.
func (c *checker) isNewlyShort(resource fault.Resource) bool {
	_, wasShort := c.users[resource]
	return !wasShort && c.isShort(resource)
}

// reportUsers names who uses the resources that are short. That is no finding: a healthy node may be busy.
func (c *checker) reportUsers(ctx context.Context, r *check.Report) {
	ctx, cancel := check.Part(ctx, 1./2) // a starved node must still finish its run
	defer cancel()
	before := c.users
	c.users = map[fault.Resource]topUsers{}
	for _, resource := range fault.Resources {
		if !c.isShort(resource) {
			continue
		}
		users := c.rank(resource, c.measure(ctx, resource))
		last := before[resource]
		isSimilar := last.first == users.first && math.Abs(users.amount-last.amount) < last.amount/4
		if isSimilar || ctx.Err() != nil {
			users = last // each change of a fact is sent to all nodes, and an incomplete ranking may be wrong
		}
		c.users[resource] = users
		if users.text != "" {
			r.Fact(health.TopUsers, string(resource), users.text)
		}
	}
}

// measure returns what each owner uses: of processors and disks, per second.
func (c *checker) measure(ctx context.Context, resource fault.Resource) map[cgroups.Owner]float64 {
	began := time.Now()
	usage := cgroups.Usage(ctx, c.env.Files.Sys, resource)
	if resource == fault.Memory || resource == fault.ProcessIDs || len(usage) == 0 {
		return usage
	}
	wake.Sleep(ctx, sampleTime)
	seconds := time.Since(began).Seconds()
	later := cgroups.Usage(ctx, c.env.Files.Sys, resource)
	for owner, earlier := range usage {
		usage[owner] = (later[owner] - earlier) / seconds
	}
	return usage
}

// rank leaves out users that have less than a tenth of what the largest has.
func (c *checker) rank(resource fault.Resource, usage map[cgroups.Owner]float64) topUsers {
	maps.DeleteFunc(usage, func(_ cgroups.Owner, amount float64) bool { return amount <= 0 })
	owners := slices.SortedFunc(maps.Keys(usage), func(a, b cgroups.Owner) int { return cmp.Compare(usage[b], usage[a]) })
	if len(owners) == 0 {
		return topUsers{}
	}
	if resource == fault.Processors && usage[owners[0]] < minCores {
		return topUsers{}
	}
	var names []string
	for _, owner := range owners[:min(len(owners), maxUsers)] {
		if usage[owner] < usage[owners[0]]/10 {
			break
		}
		name := cmp.Or(owner.Unit, "pod "+c.env.Pods.Name(owner.PodUID))
		names = append(names, fmt.Sprintf("%s (%s)", text.Clip(name, 60), describeAmount(resource, usage[owner])))
	}
	return topUsers{owners[0], usage[owners[0]], strings.Join(names, ", ")}
}

func describeAmount(resource fault.Resource, amount float64) string {
	switch resource {
	case fault.Memory:
		return text.Size(amount)
	case fault.DiskIO:
		return text.Size(amount) + "/s"
	case fault.Processors:
		return fmt.Sprintf("%.2f cores", amount)
	default:
		return fmt.Sprintf("%.0f", amount)
	}
}
