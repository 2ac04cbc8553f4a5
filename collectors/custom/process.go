package custom

import (
	"cmp"
	"context"
	"strings"

	"github.com/prometheus/procfs"
	"k8s.io/utils/ptr"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/addon"
)

// process counts the processes of the node, outside of containers, for which all its keys hold.
type process struct {
	Program string  `yaml:"program"` // name of the program
	Cmdline Pattern `yaml:"cmdline"` // regular expression for the whole command line
	Min     *int    `yaml:"min"`     // how many there are at least; empty: 1
	Max     int     `yaml:"max"`     // how many there are at most; 0: any number
}

func (p *process) Validate() error {
	if p.Program == "" && p.Cmdline == "" {
		return check.Invalid("program", "program or cmdline is required")
	}
	isBelowMinimum := p.Max > 0 && p.minimum() > p.Max
	if p.Max < 0 || isBelowMinimum {
		return check.Invalid("max", "%d is less than min", p.Max)
	}
	return nil
}

func (p *process) minimum() int { return ptr.Deref(p.Min, 1) }

func (p *process) run(ctx context.Context, r *result) {
	proc, err := procfs.NewFS(r.env.Files.Proc)
	processes, listErr := proc.AllProcs()
	if err := cmp.Or(err, listErr); err != nil {
		r.Unknown("could not look for processes: %v", err)
		return
	}
	count := 0
	for _, candidate := range processes {
		if ctx.Err() != nil {
			r.Unknown("could not look at all processes in time")
			return
		}
		if p.matches(candidate) {
			count++
		}
	}
	switch {
	case count < p.minimum():
		r.fail("has too few processes: %d, at least %d are expected", count, p.minimum())
	case p.Max > 0 && count > p.Max:
		r.fail("has too many processes: %d, at most %d are expected", count, p.Max)
	}
}

// matches reports whether a process counts. If reading it fails, it has ended.
func (p *process) matches(candidate procfs.Proc) bool {
	stat, err := candidate.Stat()
	if err != nil || stat.State == "Z" { // a zombie
		return false
	}
	if p.Program != "" && stat.Comm != addon.CutByKernel(p.Program) {
		return false
	}
	status, err := candidate.NewStatus()
	if err != nil || len(status.NSpids) > 1 { // it has another ID in its container
		return false
	}
	if p.Cmdline == "" {
		return true
	}
	args, err := candidate.CmdLine()
	return err == nil && len(args) > 0 && p.Cmdline.matches(strings.Join(args, " "))
}
