package real

import (
	"context"
	"errors"
	"strings"
	"testing"
)

// startScript starts a shell script that prints "begins" first, and that may be restarted twice.
func startScript(t *testing.T, script string) *Process {
	t.Helper()
	p := NewProcess(Command{
		Name:     "the script",
		Path:     "/bin/sh",
		Args:     []string{"-c", `cd "$1"; echo begins; ` + script, "sh", t.TempDir()},
		Restarts: 2,
	})
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	stopAtEnd(t, p)
	return p
}

func expectStarts(t *testing.T, p *Process, want int) {
	t.Helper()
	if got := strings.Count(p.Log(), "begins"); got != want {
		t.Errorf("it has started %d times, want %d:\n%s", got, want, p.Log())
	}
}

func TestRestarts(t *testing.T) {
	for name, test := range map[string]struct {
		script     string
		wantStarts int
	}{
		"it succeeds":      {"exit 0", 1},
		"it fails once":    {"[ -e tried ] || { touch tried; exit 1; }", 2},
		"it always fails":  {"exit 1", 3},
		"a signal ends it": {"kill -KILL $$", 1},
	} {
		t.Run(name, func(t *testing.T) {
			p := startScript(t, test.script)
			<-p.Done()
			expectStarts(t, p, test.wantStarts)
		})
	}
}

func TestNoRestartAfterStop(t *testing.T) {
	p := startScript(t, "trap 'exit 1' TERM; echo ready; while :; do sleep 0.1; done")
	err := awaitReady(t.Context(), p, func(context.Context) error {
		if !strings.Contains(p.Log(), "ready") {
			return errors.New("it does not handle SIGTERM yet")
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Stop(); err != nil {
		t.Fatal(err)
	}
	expectStarts(t, p, 1)
}
