package system

import (
	"cmp"
	"context"
	"math"
	"runtime"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/cgroups"
)

const (
	maxUsers = 3

	// A user explains a shortage from these shares on.
	minShare     = 0.1    // of what is in use
	minOfLargest = 0.25   // of what the largest user has
	minTogether  = 1. / 3 // of what is in use, with the others that are named

	// A resource is short from these values on. They are below the limits of findings, because a starved node may fall
	// silent, and its last frame is then the only evidence.
	shortPIDs     = 0.7 // share in use
	shortCPU      = 50  // percent of the last 10 s in which tasks waited
	shortIO       = 20  // likewise
	shortLoadEach = 2   // load average for each CPU, on kernels that do not measure pressure
)

// topUsers are the largest users of a resource.
type topUsers struct {
	device string // of fault.DiskIO
	users  []user
	text   string
}

func (t topUsers) isSimilar(last topUsers) bool {
	return t.device == last.device && slices.EqualFunc(t.users, last.users, func(a, b user) bool {
		return a.name == b.name && math.Abs(a.share-b.share) < b.share/4
	})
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
	c.users = map[fault.Resource][]topUsers{}
	for _, resource := range fault.Resources {
		if !c.isShort(resource) {
			continue
		}
		rankings := c.findUsers(ctx, resource)
		if ctx.Err() != nil || slices.EqualFunc(rankings, before[resource], topUsers.isSimilar) {
			rankings = before[resource] // each change of a fact is sent to all nodes, and an incomplete ranking may be wrong
		}
		c.users[resource] = rankings
		var texts []string
		for _, users := range rankings {
			if users.device == "" {
				texts = append(texts, users.text)
				continue
			}
			r.Fact(health.TopUsers, string(fault.DiskIOOn(users.device)), users.text)
			texts = append(texts, users.text+" on "+users.device)
		}
		if len(texts) > 0 {
			r.Fact(health.TopUsers, string(resource), strings.Join(texts, "; "))
		}
	}
}

// user is a pod, a service, or the part of a resource that has no owner.
type user struct {
	name   string
	share  float64 // of what is in use
	amount string
}

// withoutOwner is the name for what no cgroup accounts for.
const withoutOwner = "the kernel and others without an owner"

func (c *checker) nameOf(owner cgroups.Owner) string {
	return text.Clip(cmp.Or(owner.Unit, "pod "+c.env.Pods.Name(owner.PodUID)), 60)
}

// rank returns the users that explain a shortage: none if many small ones share the resource.
func rank(device string, users []user) []topUsers {
	slices.SortFunc(users, func(a, b user) int { return cmp.Or(cmp.Compare(b.share, a.share), cmp.Compare(a.name, b.name)) })
	top := topUsers{device: device}
	var texts []string
	together := 0.0
	for _, u := range users[:min(len(users), maxUsers)] {
		if u.share < max(minShare, users[0].share*minOfLargest) {
			break
		}
		top.users = append(top.users, u)
		texts = append(texts, u.name+" ("+u.amount+")")
		together += u.share
	}
	if together < minTogether {
		return nil
	}
	top.text = strings.Join(texts, ", ")
	return []topUsers{top}
}
