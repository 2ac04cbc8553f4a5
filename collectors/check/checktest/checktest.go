// Package checktest runs a check as the schedule does, and looks at its report.
package checktest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-kit/log"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// Env is the node that the test runs on, without a mesh.
func Env() *check.Env {
	return &check.Env{Node: "test", Files: nodefiles.Default(), Logger: log.NewNopLogger()}
}

// Node is a node that has these files, by path, and no others. Neither its user nor
// this program has credentials.
func Node(t *testing.T, files map[string]string) *check.Env {
	t.Helper()
	env := Env()
	root := t.TempDir()
	env.Files = nodefiles.Files{Root: root, Proc: filepath.Join(root, "proc"), Sys: filepath.Join(root, "sys")}
	for path, content := range files {
		path = env.Files.Path(path)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("HOME", t.TempDir())
	t.Setenv("KUBECONFIG", "")
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	return env
}

// Checker is a check that was started.
type Checker struct {
	once    func(context.Context) (check.Content, error)
	Timeout time.Duration
	Now     func() time.Time
}

// Start validates the settings and starts the check, until the test ends.
func Start(t testing.TB, s check.Settings, env *check.Env) *Checker {
	t.Helper()
	if err := check.Validate(s); err != nil {
		t.Fatal(err)
	}
	run, err := s.Start(env)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(env.Close)
	return Of(run, s.Schedule().Timeout)
}

// Of runs a check that the test has put together itself. As in the schedule, its context
// ends a tenth of the timeout early, so that what takes too long can still be reported.
func Of(run check.Run, timeout time.Duration) *Checker {
	c := &Checker{Timeout: timeout, Now: time.Now}
	c.once = func(ctx context.Context) (check.Content, error) {
		ctx, cancel := context.WithTimeout(ctx, c.Timeout*9/10)
		defer cancel()
		r := check.NewReport(c.Now)
		err := run(ctx, r)
		return r.Close(true), err
	}
	return c
}

// Seen is what one run reported.
type Seen struct {
	check.Content
	t testing.TB
}

// Run runs the check once, and fails the test for what no check may report.
func (c *Checker) Run(t testing.TB) Seen {
	t.Helper()
	content, err := c.once(t.Context())
	if err != nil {
		t.Fatalf("run: %v", err)
	}
	s := Seen{content, t}
	for _, v := range s.Verdicts {
		lacksReason := v.Status != health.OK && v.Reason == ""
		if lacksReason || strings.Contains(v.Reason, "%!") {
			t.Errorf("bad reason: %+v", v)
		}
		for _, f := range v.Findings {
			if strings.HasSuffix(f.Short(), "...") {
				t.Errorf("too long before the first colon: %q", f.Text)
			}
		}
	}
	return s
}

// Verdict is the one on a subject. Its reason is empty when there is none.
func (s Seen) Verdict(subject string) check.Verdict {
	for _, v := range s.Verdicts {
		if v.Subject == subject {
			return v
		}
	}
	return check.Verdict{Result: health.Result{Status: health.Unknown}}
}

// Is reports whether the verdict has the status and its reason all the words.
func (s Seen) Is(subject string, status health.Status, words ...string) bool {
	v := s.Verdict(subject)
	return v.Subject != "" && v.Status == status && !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(v.Reason, w) })
}

// Expect fails unless Is reports true.
func (s Seen) Expect(subject string, status health.Status, words ...string) check.Verdict {
	s.t.Helper()
	v := s.Verdict(subject)
	if !s.Is(subject, status, words...) {
		s.t.Errorf("%s: want %v with %q, got %v: %s\nall: %+v", subject, status, words, v.Status, v.Reason, s.Verdicts)
	}
	return v
}

// Value is the last one of a series.
func (s Seen) Value(name string, labels ...string) (float64, bool) {
	for _, sample := range slices.Backward(s.Samples) {
		if strings.HasSuffix(sample.Metric.Name, name) && slices.Equal(sample.Labels, labels) {
			return sample.Value, true
		}
	}
	return 0, false
}

// Has fails unless the series has the value.
func (s Seen) Has(want float64, name string, labels ...string) {
	s.t.Helper()
	if got, ok := s.Value(name, labels...); !ok || got != want {
		s.t.Errorf("%s%q is %v (%v), want %v", name, labels, got, ok, want)
	}
}

// Until runs the check until its report is as wanted, and no result is pending.
func (c *Checker) Until(t testing.TB, what string, ok func(Seen) bool) Seen {
	t.Helper()
	var s Seen
	try.Until(t, what, func(context.Context) error {
		s = c.Run(t)
		if s.Pending || !ok(s) {
			return fmt.Errorf("%+v, pending: %v", s.Verdicts, s.Pending)
		}
		return nil
	})
	return s
}

// Await runs the check until the verdict has the status and its reason all the words.
func (c *Checker) Await(t testing.TB, subject string, status health.Status, words ...string) Seen {
	t.Helper()
	return c.Until(t, fmt.Sprintf("%s: %v with %q", subject, status, words), func(s Seen) bool { return s.Is(subject, status, words...) })
}

// Healthy runs the check until all its verdicts are OK.
func (c *Checker) Healthy(t testing.TB) Seen {
	t.Helper()
	return c.Until(t, "all are well", func(s Seen) bool {
		return !slices.ContainsFunc(s.Verdicts, func(v check.Verdict) bool { return v.Status != health.OK })
	})
}
