package custom

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/mask"
	"github.com/grapevine-mesh/grapevine/internal/base/session"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// script is a plugin as for Nagios: exit code 0 OK, 1 warning, 2 critical, 3 unknown,
// and the reason in the first line.
type script struct {
	Path       check.Path        `yaml:"path"` // run without a shell
	Args       []string          `yaml:"args"`
	Shell      string            `yaml:"shell"`      // a line for /bin/sh -c, instead of path
	Env        map[string]string `yaml:"env"`        // besides PATH, LANG and NODE
	Thresholds map[string]limits `yaml:"thresholds"` // of its performance data, by label; without a unit in base units
}

func (s *script) Validate() error {
	if (s.Path == "") == (s.Shell == "") {
		return check.Invalid("path", "either path or shell is required")
	}
	for _, label := range slices.Sorted(maps.Keys(s.Thresholds)) {
		if err := check.ValidateLimit(s.Thresholds[label].count()); err != nil {
			return check.Invalid("thresholds."+label, "%w", err)
		}
	}
	return nil
}

// outputTimeout is how long the output of a script is read after its end: a process that the script
// has started may keep the output open.
const outputTimeout = time.Second

func (s *script) run(ctx context.Context, r *result) {
	var stdout, stderr text.Output
	cmd := s.newCommand(ctx, r.env.Node)
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	if err := checkPermissions(cmd.Path); err != nil {
		r.Unknown("was not run: %v", err)
		return
	}
	err := session.Run(cmd)
	if cmd.ProcessState == nil {
		r.Unknown("was not run: %s", describeStartError(cmd.Path, err))
		return
	}

	printed := readOutput(&stdout)
	message := cmp.Or(firstWords(printed.message), firstWords(stderr.String()), "no output")
	if printed.limit != "" {
		message += " (only the first " + printed.limit + " of the output are read)"
	}
	code := cmd.ProcessState.ExitCode()
	switch {
	case ctx.Err() != nil:
		r.Unknown("did not end in time and was killed: %s", message)
	case code != 0 && printed.message == "" && hasCarriageReturn(cmd.Path): // env and interpreters complain to stderr
		r.Unknown("was not run: %s", describeFirstLine(cmd.Path))
	case code == 0:
		r.Note("%s", message)
		s.judgePerfdata(r, printed)
	case code == 1 || code == 2:
		status := health.Status(code)
		r.Find(min(status, r.severity), "reports %s: %s", status, message)
		s.judgePerfdata(r, printed)
	case code == 3:
		r.Unknown("reports unknown: %s", message)
	default:
		r.Unknown("ended with %s: %s", describeEnd(cmd.ProcessState), message)
	}
}

// firstWords masks before it shortens: the beginning of a secret may not show what it is, and the agent masks only
// results that are not OK.
func firstWords(output string) string {
	return text.Clip(mask.Secrets(text.Clip(output, 2048)), 250)
}

func (s *script) newCommand(ctx context.Context, node string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, string(s.Path), s.Args...)
	if s.Shell != "" {
		cmd = exec.CommandContext(ctx, "/bin/sh", "-c", s.Shell)
	}
	cmd.Dir = "/"
	cmd.WaitDelay = outputTimeout
	// The environment of the agent may contain secrets.
	cmd.Env = []string{
		"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
		"LANG=C.UTF-8",
		"NODE=" + node,
	}
	for name, value := range s.Env {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	return cmd
}

// checkPermissions returns an error if every user could replace the program, which runs with the rights
// of the agent.
func checkPermissions(program string) error {
	path, err := filepath.EvalSymlinks(program)
	if err != nil {
		return err
	}
	for {
		info, err := os.Stat(path)
		if err != nil {
			return err
		}
		if info.Mode().Perm()&0o002 != 0 && info.Mode()&fs.ModeSticky == 0 {
			return fmt.Errorf("every user can change %s: run chmod o-w", path)
		}
		if path == "/" {
			return nil
		}
		path = filepath.Dir(path)
	}
}

// judgePerfdata exports the performance data and compares it with the thresholds.
func (s *script) judgePerfdata(r *result, printed output) {
	var labels []string
	for _, m := range printed.data {
		labels = append(labels, m.label)
		perfdata.Set(r.report, m.value, r.name, m.label, m.unit)
		if l, ok := s.Thresholds[m.label]; ok {
			r.Limit(m.value, l.count().Named(m.label), "exceeds its threshold for %[2]q: %[1]s %[3]s", m.label, m.unit)
		}
	}
	for _, label := range slices.Sorted(maps.Keys(s.Thresholds)) {
		value, isPrinted := printed.notNumbers[label]
		switch {
		case slices.Contains(labels, label):
		case isPrinted:
			r.Unknown("has no number for %q, which has a threshold: the script printed %q", label, value)
		case printed.limit != "":
			r.Warning("has a threshold for a label that was not read: %q is not in the first %s of the output", label, printed.limit)
		default:
			r.Warning("has a threshold for a label that it does not print: %q is not among %q", label, labels)
		}
	}
}

// describeEnd describes the end of a script that has not reported a status.
func describeEnd(state *os.ProcessState) string {
	if !state.Exited() {
		return state.String() // the signal
	}
	return state.String() + ", which is none of 0 to 3"
}
