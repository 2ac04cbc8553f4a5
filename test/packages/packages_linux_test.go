// Package packages installs Grapevine as docs/install.md says, on a machine with its own systemd.
package packages

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/test/machine"
	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/released"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// node is a machine on which a test installs Grapevine.
type node struct {
	*testing.T
	machine *machine.Machine
}

// bootNode starts a machine that sees a directory as /shared, and its own new files in /usr as /upper.
func bootNode(t *testing.T, shared string) *node {
	t.Helper()
	site, err := machine.StartSite(t.Context(), "node-1")
	try.Must(t, err)
	t.Cleanup(func() { try.Must(t, site.Stop()) })
	m := site.Machines[0]
	m.Disks = map[string]string{"/shared": shared, "/upper": m.ChangesOfUsr()}
	// It is degraded if some units do not work in a container.
	try.Must(t, site.Boot(t.Context(), machine.System{Ready: "systemctl is-system-running | grep -xE 'running|degraded'"}))
	n := &node{T: t, machine: m}
	n.mustRun("mkdir -p /var/lib/dpkg/info /var/lib/dpkg/updates /var/lib/rpm; touch /var/lib/dpkg/status")
	return n
}

// run runs a shell script on the machine until a command fails, and returns its output.
func (n *node) run(script string) (string, error) {
	return n.machine.Type(n.Context(), "set -e\n"+script)
}

// mustRun fails the test if the script fails.
func (n *node) mustRun(script string) string {
	n.Helper()
	output, err := n.run(script)
	if err != nil {
		log, _ := n.run("journalctl --no-pager --unit=grapevine")
		n.Fatal(err, log)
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
	need.Cluster(t, "systemctl", "dpkg", "rpm", "dnsmasq")
	shared := t.TempDir()
	n := bootNode(t, shared)
	writeRelease(t, filepath.Join(shared, "old"), released.Latest)
	writeRelease(t, filepath.Join(shared, "new"), released.Next)
	// The agent tests the disk of etcd, whose directory belongs to another user.
	n.mustRun("mkdir -p /var/lib/etcd/member/wal; chown -R 100 /var/lib/etcd; chmod -R 700 /var/lib/etcd")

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
		n.mustRun("cd /shared/old\n" + documentedCommands(t, "Packages", manager.other))
		n.expectSandbox()
		n.mustRun("bash -c '. /usr/share/bash-completion/completions/grapevine; complete -p grapevine'")
		n.mustRun("(dpkg -L grapevine || rpm -ql grapevine) | grep man1/grapevine.1.gz") // small images do not unpack it
		n.expectMemoryLimit()
		n.expectReloadFails()
		n.expectUpgrade("cd /shared/new; " + manager.upgrade)
		n.mustRun("echo GRAPEVINE_ARGS=--invalid > /etc/default/grapevine; cd /shared/old; " + manager.downgrade)
		n.mustRun(manager.remove)
		left := n.mustRun("pgrep grapevine || find /etc /upper /var -name 'grapevine*' | sort")
		if left != manager.left {
			t.Errorf("%s leaves %s", manager.name, left)
		}
	}
	n.mustRun("cd /shared/new\n" + documentedCommands(t, "Binary") + documentedCommands(t, "Packages", "dpkg", "rpm"))
	n.expectSandbox()
}

// expectUpgrade fails the test if an upgrade does not restart the service, or changes its configuration.
func (n *node) expectUpgrade(upgrade string) {
	n.Helper()
	const readState = "systemctl is-active grapevine; cat /etc/default/grapevine"
	const readPID = "systemctl show --property=MainPID grapevine"
	stateBefore := n.mustRun(readState)
	pidBefore := n.mustRun(readPID)
	n.mustRun(upgrade)
	if state := n.mustRun(readState); state != stateBefore {
		n.Errorf("before the upgrade: %s\nafter: %s", stateBefore, state)
	}
	if n.mustRun(readPID) == pidBefore {
		n.Error("the upgrade has not restarted the service")
	}
}

// expectReloadFails fails the test if a reload succeeds although a file is invalid, or if that ends the agent.
func (n *node) expectReloadFails() {
	n.Helper()
	const addFile = `sed -i 's|=--|=--config.file=/etc/grapevine/grapevine.yml --|' /etc/default/grapevine
		echo 'checks: {}' > /etc/grapevine/grapevine.yml
		systemctl restart grapevine`
	n.mustRun(addFile + "; systemctl reload grapevine")
	if _, err := n.run("echo 'cheks: {}' > /etc/grapevine/grapevine.yml; systemctl reload grapevine"); err == nil {
		n.Error("a reload succeeds with an invalid file")
	}
	n.mustRun("systemctl is-active grapevine; echo 'checks: {}' > /etc/grapevine/grapevine.yml; systemctl reload grapevine")
	n.mustRun("rm /etc/grapevine/grapevine.yml; sed -i 's|--config.file=[^ ]* ||' /etc/default/grapevine; systemctl restart grapevine")
}

// expectMemoryLimit fails the test if the agent does not know the limit of its unit.
func (n *node) expectMemoryLimit() {
	n.Helper()
	limit := n.mustRun("curl -s localhost:9797/metrics/local | grep ^go_gc_gomemlimit_bytes")
	if !strings.Contains(limit, "e+08") { // without a limit it is 9.2e+18
		n.Errorf("the agent uses more memory than its unit allows: %s", limit)
	}
}

// expectSandbox fails the test if the sandbox of the service keeps a check from its work, or is weaker than
// it has been.
func (n *node) expectSandbox() {
	n.Helper()
	var status string
	try.Every(200*time.Millisecond).Until(n.T, "the status has the disk check", func(context.Context) error {
		status = n.mustRun("grapevine status -o json || true") // the exit code is the status
		if !strings.Contains(status, `"disk": `) {
			return errors.New(status)
		}
		return nil
	})
	if regexp.MustCompile("denied|not permitted|allow the agent").MatchString(status) {
		n.Error(status)
	}
	n.mustRun("systemd-analyze security --threshold=41 --no-pager grapevine")
}
