package custom

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// shortPace is for checks that get no response.
var shortPace = Pace{Interval: 3 * time.Second, Timeout: 2 * time.Second}

// runItem runs a check named "mine" once.
func runItem(t *testing.T, env *check.Env, it item) checktest.Seen {
	t.Helper()
	s := Check.Settings().(*settings)
	it.Name = "mine"
	s.Checks = []item{it}
	if err := check.Validate(s); err != nil {
		t.Fatal(err)
	}
	got := checktest.Start(t, s.Members()["mine"], env).Run(t)
	if took, ok := got.Value("duration_seconds", "mine"); !ok || took <= 0 || len(got.Verdicts) != 1 {
		t.Errorf("took %v, %+v", took, got.Verdicts)
	}
	return got
}

func TestSettings(t *testing.T) {
	plugin := &script{Shell: "true"}
	web := func(q request) item { return item{Name: "a", HTTP: &q} }
	for want, it := range map[string]item{
		`checks.1.name: "a b" is not a name`:                {Name: "a b", Script: plugin},
		"checks.1.name: a needs one of the blocks":          {Name: "a"},
		"checks.1.name: a needs one of the blocks script, ": {Name: "a", Script: plugin, TCP: &connection{Address: "a:1"}},
		"checks.1.severity: ":                               {Name: "a", Script: plugin, Severity: "loud"},
		"checks.1.timeout: ":                                {Name: "a", Script: plugin, Pace: Pace{Timeout: time.Hour}},
		"checks.1.script.path: either":                      {Name: "a", Script: &script{}},
		"checks.1.script.path: ":                            {Name: "a", Script: &script{Path: "x"}},
		"checks.1.script.thresholds.load: ":                 {Name: "a", Script: &script{Shell: "x", Thresholds: map[string]limits{"load": {Warning: 2, Critical: 1}}}},
		"checks.1.http.url: ":                               web(request{URL: "ftp://a"}),
		"checks.1.http.headers: ":                           web(request{URL: "http://a", Headers: map[string]string{"a": "b\nc"}}),
		"checks.1.http.matches: ":                           web(request{URL: "http://a", Matches: "("}),
		"checks.1.http.cert_file: ":                         web(request{URL: "http://a", CertFile: "/x"}),
		"checks.1.tcp.address: ":                            {Name: "a", TCP: &connection{Address: "a"}},
		"checks.1.process.program: ":                        {Name: "a", Process: &process{}},
		"checks.1.process.max: ":                            {Name: "a", Process: &process{Program: "a", Min: new(2), Max: 1}},
		"checks.1.file_age.path: ":                          {Name: "a", FileAge: &file{Path: "/a["}},
	} {
		s := Check.Settings().(*settings)
		s.Checks = []item{it}
		if err := check.Validate(s); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
}

// TestMembers has a check with its own timing, and one with the common timing.
func TestMembers(t *testing.T) {
	s := Check.Settings().(*settings)
	if _, err := s.Start(checktest.Env()); !errors.Is(err, check.ErrAbsent) {
		t.Errorf("without checks: %v", err)
	}
	s.Checks = []item{
		{Name: "plain", Script: &script{Shell: "true"}},
		{Name: "own", Script: &script{Shell: "true"}, Pace: Pace{Interval: 5 * time.Second, FailureThreshold: 7}},
	}
	try.Must(t, check.Validate(s))
	if got := s.Members()["plain"].Schedule(); got != s.Timing {
		t.Errorf("plain: %+v", got)
	}
	want := check.Timing{Interval: 5 * time.Second, Timeout: 4 * time.Second, FailureThreshold: 7, SuccessThreshold: 1}
	if got := s.Members()["own"].Schedule(); got != want {
		t.Errorf("own: %+v", got)
	}
	s.Checks[1].Name = "plain"
	if err := check.Validate(s); err == nil || !strings.HasPrefix(err.Error(), "checks.2.name: ") {
		t.Errorf("the same name twice: %v", err)
	}
}

func TestProcess(t *testing.T) {
	sleep, err := exec.LookPath("sleep")
	try.Must(t, err)
	content, err := os.ReadFile(sleep)
	try.Must(t, err)
	program := fmt.Sprintf("sleeper-%d-with-a-long-name", os.Getpid()) // no other process has this name
	path := writeProgram(t, program, string(content))
	for i, seconds := range []string{"1000", "1000", "0", "1000"} { // the third is a zombie until the end
		cmd := exec.Command(path, seconds)
		if i == 3 { // as in a container
			if os.Geteuid() != 0 {
				break
			}
			cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID}
		}
		try.Must(t, cmd.Start())
		t.Cleanup(func() {
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		})
	}
	for name, c := range map[string]struct {
		process process
		status  health.Status
		words   string
	}{
		"two":          {process{Program: program, Min: new(2), Max: 2}, health.OK, ""},
		"too few":      {process{Program: program, Min: new(3)}, health.Critical, "mine has too few processes: 2, at least 3 are expected"},
		"too many":     {process{Program: program, Max: 1}, health.Critical, "has too many processes: 2, at most 1"},
		"none":         {process{Program: "x" + program}, health.Critical, "too few processes: 0"},
		"command line": {process{Cmdline: Pattern(program + " 1000$")}, health.OK, ""},
		"another line": {process{Program: program, Cmdline: "1001"}, health.Critical, "too few"},
		"kernel's own": {process{Cmdline: "^$"}, health.Critical, "too few"},
	} {
		t.Run(name, func(t *testing.T) {
			it := item{Process: &c.process}
			// The processes need a moment to start, and one to end.
			try.Until(t, fmt.Sprintf("%v with %q", c.status, c.words), func(context.Context) error {
				if seen := runItem(t, checktest.Env(), it); !seen.Is("mine", c.status, c.words) {
					return fmt.Errorf("%+v", seen.Verdicts)
				}
				return nil
			})
		})
	}
}

func TestFile(t *testing.T) {
	env := checktest.Env()
	env.Files.Root = t.TempDir()
	try.Must(t, os.Mkdir(env.Files.Path("/backup"), 0o700))
	for name, age := range map[string]time.Duration{"old.tgz": 48 * time.Hour, "new.tgz": time.Hour} {
		path := env.Files.Path("/backup/" + name)
		try.Must(t, os.WriteFile(path, []byte("12345"), 0o600))
		try.Must(t, os.Chtimes(path, time.Time{}, time.Now().Add(-age)))
	}
	day := fileThresholds{check.Latency{Warning: 24 * time.Hour, Critical: 72 * time.Hour}}
	for name, c := range map[string]struct {
		file   file
		status health.Status
		words  string
	}{
		"new":        {file{Path: "/backup/new.tgz", Thresholds: day, MinSize: 5}, health.OK, ""},
		"old":        {file{Path: "/backup/old.tgz", Thresholds: day}, health.Warning, "mine is old: old.tgz was last written 2 days ago"},
		"newest":     {file{Path: "/backup/*.tgz", Thresholds: day}, health.OK, ""},
		"missing":    {file{Path: "/backup/*.zip"}, health.Critical, "mine does not exist: /backup/*.zip"},
		"small":      {file{Path: "/backup/ne?.tgz", MinSize: 6}, health.Critical, "is too small: new.tgz has 5 bytes, at least 6 bytes"},
		"unwanted":   {file{Path: "/backup/o*", Absent: true}, health.Critical, "exists and must not: old.tgz"},
		"absent":     {file{Path: "/backup/core*", Absent: true}, health.OK, ""},
		"unreadable": {file{Path: "/backup/new.tgz/x"}, health.Unknown, "not a directory"},
	} {
		t.Run(name, func(t *testing.T) { runItem(t, env, item{FileAge: &c.file}).Expect("mine", c.status, c.words) })
	}
	runItem(t, env, item{Severity: "warning", FileAge: &file{Path: "/gone"}}).Expect("mine", health.Warning)
}

// writeProgram writes an executable file. A process that another test starts meanwhile must not inherit
// the open file: the program could not run then.
func writeProgram(t *testing.T, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	try.Must(t, os.WriteFile(path, []byte(content), 0o755))
	return path
}
