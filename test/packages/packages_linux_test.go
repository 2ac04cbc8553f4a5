// Package packages installs Grapevine as docs/install.md says, on a host with its own systemd.
package packages

import (
	_ "embed"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/released"
	"github.com/grapevine-mesh/grapevine/test/try"
)

//go:embed boot.sh
var bootScript string

// machine is a host that has booted systemd.
type machine struct {
	*testing.T
	host       *real.Host
	sharedDir  string // the machine sees it as /shared
	systemdPID string // on the host
}

func bootMachine(t *testing.T) *machine {
	t.Helper()
	m := &machine{T: t, host: real.NeedHost(t), sharedDir: t.TempDir()}
	root := filepath.Join(m.host.Dir, "root")
	try.Must(t, os.Mkdir(root, 0o755))
	systemd := real.NewProcess(real.Command{
		Name: "systemd",
		Path: "/bin/sh",
		Args: []string{"-c", bootScript, "boot", root, m.sharedDir},
		In:   m.host,
	})
	try.Must(t, systemd.Start())
	for !m.hasBooted() {
		if !systemd.Running() {
			t.Fatal("systemd has ended: " + systemd.Log())
		}
		time.Sleep(100 * time.Millisecond)
	}
	return m
}

func (m *machine) hasBooted() bool {
	pid, err := m.host.Run(m.Context(), "pgrep", "-x", "systemd")
	if err != nil {
		return false
	}
	m.systemdPID = strings.TrimSpace(pid)
	state, _ := m.run("systemctl is-system-running") // fails if the state is not "running"
	switch strings.TrimSpace(state) {
	case "running", "degraded": // degraded: some units do not work in a container
		return true
	}
	return false
}

// run runs a shell script on the machine, and returns its output.
func (m *machine) run(script string) (string, error) {
	return m.host.Run(m.Context(), "nsenter", "--target="+m.systemdPID, "--mount", "--pid", "--cgroup", "--", "/bin/sh", "-ec", script)
}

// mustRun fails the test if the script fails.
func (m *machine) mustRun(script string) string {
	m.Helper()
	output, err := m.run(script)
	if err != nil {
		log, _ := m.run("journalctl --no-pager --unit=grapevine")
		m.Fatal(err, log)
	}
	return strings.TrimSpace(output)
}

// documentedCommands returns the commands below a heading of docs/install.md, without those of the
// programs in except.
func documentedCommands(t *testing.T, heading string, except ...string) string {
	t.Helper()
	docs, err := os.ReadFile("../../docs/install.md")
	try.Must(t, err)
	_, section, _ := strings.Cut(string(docs), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	var commands strings.Builder
	for line := range strings.Lines(section) {
		command, isCommand := strings.CutPrefix(line, "    ")
		if isCommand && !slices.Contains(except, strings.Fields(command)[0]) {
			commands.WriteString(command)
		}
	}
	return commands.String()
}

// writeRelease writes the files of a release to a directory.
func writeRelease(t *testing.T, dir, version string) {
	t.Helper()
	try.Must(t, os.CopyFS(dir, os.DirFS("../../deploy/systemd")))
	const script = `set -e
export MANUAL=$DIR/grapevine.1.gz
$BINARY --help-man | gzip >$MANUAL
for kind in deb rpm; do
	$NFPM package --config=deploy/packages/nfpm.yaml --packager=$kind --target=$DIR
done
cp $BINARY $DIR/grapevine-$VERSION-linux-amd64`
	cmd := exec.CommandContext(t.Context(), "/bin/sh", "-c", script)
	cmd.Dir = "../.."
	cmd.Env = append(os.Environ(),
		"DIR="+dir,
		"LICENSES=LICENSE",
		"VERSION="+version,
		"ARCH="+runtime.GOARCH,
		"BINARY="+need.Program(t, "grapevine"),
		"NFPM="+need.Program(t, "nfpm"),
	)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

// TestInstall installs, upgrades and removes the packages, and then installs the binary.
func TestInstall(t *testing.T) {
	need.Cluster(t, "systemctl", "dpkg", "rpm")
	m := bootMachine(t)
	writeRelease(t, filepath.Join(m.sharedDir, "old"), released.Latest)
	writeRelease(t, filepath.Join(m.sharedDir, "new"), released.Next)
	// The agent tests the disk of etcd, whose directory belongs to another user.
	m.mustRun("mkdir -p /var/lib/etcd/member/wal; chown -R 100 /var/lib/etcd; chmod -R 700 /var/lib/etcd")

	for _, manager := range []struct {
		name    string
		other   string // the package manager that is not tested
		upgrade string
		// downgrade installs the older package again, while the agent cannot start.
		downgrade string
		remove    string
		left      string // files after the removal
	}{
		{
			name:      "dpkg",
			other:     "rpm",
			upgrade:   "dpkg -i *.deb",
			downgrade: "dpkg -i *.deb",
			remove:    "dpkg --purge grapevine",
			left:      "/etc/grapevine",
		},
		{
			name:      "rpm",
			other:     "dpkg",
			upgrade:   "rpm -U *.rpm",
			downgrade: "rpm -U --oldpackage *.rpm",
			remove:    "rpm -e grapevine",
			left:      "/etc/default/grapevine.rpmsave\n/etc/grapevine\n/var/lib/grapevine",
		},
	} {
		m.mustRun("cd /shared/old\n" + documentedCommands(t, "Packages", manager.other))
		m.expectSandbox()
		m.mustRun("bash -c '. /usr/share/bash-completion/completions/grapevine; complete -p grapevine'")
		m.mustRun("(dpkg -L grapevine || rpm -ql grapevine) | grep man1/grapevine.1.gz") // small images do not unpack it
		m.expectMemoryLimit()
		m.expectReloadFails()
		m.expectUpgrade("cd /shared/new; " + manager.upgrade)
		m.mustRun("echo GRAPEVINE_ARGS=--invalid > /etc/default/grapevine; cd /shared/old; " + manager.downgrade)
		m.mustRun(manager.remove)
		// New files in /usr are in /upper, see boot.sh.
		left := m.mustRun("pgrep grapevine || find /etc /upper /var -name 'grapevine*' | sort")
		if left != manager.left {
			t.Errorf("%s leaves %s", manager.name, left)
		}
	}
	m.mustRun("cd /shared/new\n" + documentedCommands(t, "Binary") + documentedCommands(t, "Packages", "dpkg", "rpm"))
	m.expectSandbox()
}

// expectUpgrade fails the test if an upgrade does not restart the service, or changes its configuration.
func (m *machine) expectUpgrade(upgrade string) {
	m.Helper()
	const readState = "systemctl is-active grapevine; cat /etc/default/grapevine"
	const readPID = "systemctl show --property=MainPID grapevine"
	stateBefore := m.mustRun(readState)
	pidBefore := m.mustRun(readPID)
	m.mustRun(upgrade)
	if state := m.mustRun(readState); state != stateBefore {
		m.Errorf("before the upgrade: %s\nafter: %s", stateBefore, state)
	}
	if m.mustRun(readPID) == pidBefore {
		m.Error("the upgrade has not restarted the service")
	}
}

// expectReloadFails fails the test if a reload succeeds although a file is invalid, or if that ends the agent.
func (m *machine) expectReloadFails() {
	m.Helper()
	const addFile = `sed -i 's|=--|=--config.file=/etc/grapevine/grapevine.yml --|' /etc/default/grapevine
		echo 'checks: {}' > /etc/grapevine/grapevine.yml
		systemctl restart grapevine`
	m.mustRun(addFile + "; systemctl reload grapevine")
	if _, err := m.run("echo 'cheks: {}' > /etc/grapevine/grapevine.yml; systemctl reload grapevine"); err == nil {
		m.Error("a reload succeeds with an invalid file")
	}
	m.mustRun("systemctl is-active grapevine; echo 'checks: {}' > /etc/grapevine/grapevine.yml; systemctl reload grapevine")
	m.mustRun("rm /etc/grapevine/grapevine.yml; sed -i 's|--config.file=[^ ]* ||' /etc/default/grapevine; systemctl restart grapevine")
}

// expectMemoryLimit fails the test if the agent does not know the limit of its unit.
func (m *machine) expectMemoryLimit() {
	m.Helper()
	limit := m.mustRun("curl -s localhost:9797/metrics/local | grep ^go_gc_gomemlimit_bytes")
	if !strings.Contains(limit, "e+08") { // without a limit it is 9.2e+18
		m.Errorf("the agent uses more memory than its unit allows: %s", limit)
	}
}

// expectSandbox fails the test if the sandbox of the service keeps a check from its work, or is weaker than
// it has been.
func (m *machine) expectSandbox() {
	m.Helper()
	status := m.mustRun(`until grapevine status -o json | grep '"disk": '; do sleep 0.2; done; grapevine status -o json || true`)
	if regexp.MustCompile("denied|not permitted|allow the agent").MatchString(status) {
		m.Error(status)
	}
	m.mustRun("systemd-analyze security --threshold=39 --no-pager grapevine")
}
