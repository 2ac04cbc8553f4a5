package link

import (
	"errors"
	"io/fs"
	"time"

	"github.com/prometheus/procfs"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
)

// judgeConntrack reports nothing if the kernel does not track connections.
func (c *checker) judgeConntrack(r *check.Report) {
	proc, err := procfs.NewFS(c.files.Proc)
	if err != nil {
		return
	}
	entries, err := proc.SysctlInts("net.netfilter.nf_conntrack_count")
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	limit, limitErr := proc.SysctlInts("net.netfilter.nf_conntrack_max")
	subject := r.About("conntrack table", "connection tracking table")
	if err := errors.Join(err, limitErr); err != nil {
		subject.Unknown("cannot be read: %s", probe.Cause(err, 0))
		return
	}
	conntrackEntries.Set(r, float64(entries[0]))
	conntrackLimit.Set(r, float64(limit[0]))
	if limit[0] > 0 { // 0: unlimited
		subject.Limit(float64(entries[0])/float64(limit[0]), c.Thresholds.Conntrack,
			"is %s full: %d of %d connections, new ones fail at 100 %%", entries[0], limit[0]).Is(fault.TableFull).ExhaustedFrom(check.Full)
	}
	c.judgeDrops(r, subject, proc)
}

func (c *checker) judgeDrops(r *check.Report, subject *check.Subject, proc procfs.FS) {
	var drops, insertFailed uint64
	processors, _ := proc.ConntrackStat() // some kernels do not have it
	for _, processor := range processors {
		drops += processor.Drop
		insertFailed += processor.InsertFailed
	}
	const window = 30 * time.Second
	recentDrops := c.drops.Add(r.Now(), float64(drops), window)
	recentFailed := c.insertFailed.Add(r.Now(), float64(insertFailed), window)
	recentFailed = min(recentFailed, recentDrops) // before Linux 5.10 it also counts packets that were not dropped
	recentDrops -= recentFailed                   // the kernel also counts each failure as a drop
	subject.Limit(recentDrops/window.Seconds(), c.Thresholds.ConntrackDrops, "drops packets: %s per second")
	subject.Limit(recentFailed/window.Seconds(), c.Thresholds.ConntrackInsertFailed,
		"fails to add connections: %s per second, DNS lookups of pods may take 5 s").Breaks(fault.DNS)
}
