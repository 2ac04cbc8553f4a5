package schedule

import (
	"context"
	"fmt"
	"testing"

	"github.com/go-kit/log"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/nodefiles/nodefilestest"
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
