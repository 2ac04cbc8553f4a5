package schedule

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-kit/log"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles/nodefilestest"
)

// searching is a check that takes what it does not find for absent.
type searching struct {
	check.Timing
	atStart, inRun string
}

func (s *searching) Start(env *check.Env) (check.Run, error) {
	if s.atStart != "" && env.Files.Glob(s.atStart) == nil {
		return nil, check.Absent("absent")
	}
	return func(context.Context, *check.Report) error {
		env.Files.Glob(s.inRun)
		return nil
	}, nil
}

func TestPathThatHangsIsNotAbsent(t *testing.T) {
	env := check.Env{Files: nodefiles.Files{Root: t.TempDir()}, Logger: log.NewNopLogger()}
	nodefilestest.Hang(t, env.Files, "/opt")
	for s, want := range map[searching]string{
		{atStart: "/srv/*"}: "error: absent, partial: false",
		{atStart: "/opt/*"}: "error: /opt does not respond, partial: false",
		{inRun: "/srv/*"}:   "error: <nil>, partial: false",
		{inRun: "/opt/*"}:   "error: <nil>, partial: true",
	} {
		s.Timing = check.Every(absentRetryInterval, absentRetryInterval/2)
		o := (&Job{Configured: &s}).runAnew(t.Context(), env)
		if got := fmt.Sprintf("error: %v, partial: %v", o.err, o.partial); got != want {
			t.Errorf("%+v: %s", s, got)
		}
	}
}

// optional is a check that looks for a path at each start, and does without it.
type optional struct {
	check.Timing
	starts atomic.Int32
	err    error
}

func (o *optional) Start(env *check.Env) (check.Run, error) {
	o.starts.Add(1)
	env.Files.Glob("/opt/*")
	return func(context.Context, *check.Report) error { return nil }, o.err
}

func TestCheckStartsAgainWhenItsPathResponds(t *testing.T) {
	files := nodefiles.Files{Root: t.TempDir()}
	withSchedule(t, Config{Env: check.Env{Files: files}}, func(t *testing.T, s *Schedule) {
		heal := nodefilestest.Hang(t, files, "/opt")
		settings := &optional{Timing: every10s}
		s.SetJobs([]Job{{Configured: settings}})
		advance(time.Minute)
		if n := settings.starts.Load(); n != 2 { // the second start knows from the beginning that the path hangs
			t.Errorf("%d starts while the path hangs", n)
		}
		heal()
		advance(time.Minute)
		if n := settings.starts.Load(); n != 3 {
			t.Errorf("%d starts after the path has responded", n)
		}
	})
}

func TestTurnedOffWhateverHangs(t *testing.T) {
	env := check.Env{Files: nodefiles.Files{Root: t.TempDir()}}
	nodefilestest.Hang(t, env.Files, "/opt")
	if o := (&Job{Configured: &optional{err: check.ErrTurnedOff}}).runAnew(t.Context(), env); !errors.Is(o.err, check.ErrTurnedOff) {
		t.Errorf("got %v", o.err)
	}
}
