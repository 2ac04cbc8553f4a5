package kubeadm

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/test/machine"
	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/released"
)

// release has the files that make release writes.
type release struct {
	version string
	dir     string
}

// TestRelease installs releases as docs/install.md says, upgrades them, goes back, and removes them.
func TestRelease(t *testing.T) {
	need.Target(t, "release", "containerd", "runc", "iptables", "nft", "dnsmasq", "dbus-daemon", "systemctl", "dpkg", "rpm")
	repository, err := need.Root()
	if err != nil {
		t.Fatal(err)
	}
	older := buildRelease(t, cloneOlder(t, repository), released.Latest)
	current := buildRelease(t, repository, released.Next)
	t.Run("files", func(t *testing.T) { current.testFiles(t, repository) })

	c := NeedCluster(t, Options{Workers: 2})
	t.Run("chart", func(t *testing.T) { c.testChart(t, current) })
	t.Run("upgrade of the chart", func(t *testing.T) { c.testChartUpgrade(t, older, current) })
	t.Run("package", func(t *testing.T) { c.testPackage(t, current) })
	t.Run("upgrade of the package", func(t *testing.T) { c.testPackageUpgrade(t, older, current) })
}

// cloneOlder returns a directory with the source of the older release, and its history.
func cloneOlder(t *testing.T, repository string) string {
	t.Helper()
	source := filepath.Join(t.TempDir(), "source")
	const script = `git clone --quiet --no-checkout "$1" "$2" && git -C "$2" checkout --quiet --detach "$3"`
	clone := exec.CommandContext(t.Context(), "/bin/sh", "-c", script, "clone", repository, source, released.Commits[released.Latest])
	if out, err := clone.CombinedOutput(); err != nil {
		t.Fatalf("this test builds version %s, so it needs a clone with the whole history (git fetch --unshallow): %v: %s",
			released.Latest, err, out)
	}
	copyTools(t, filepath.Join(repository, "bin"), filepath.Join(source, "bin"))
	return source
}

// copyTools copies the programs that make release runs, so that they are not built again.
func copyTools(t *testing.T, from, to string) {
	t.Helper()
	if err := os.MkdirAll(to, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"cyclonedx-gomod", "helm", "nfpm"} {
		program, err := os.ReadFile(filepath.Join(from, name))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(to, name), program, 0o755); err != nil {
			t.Fatal(err)
		}
	}
}

// buildRelease runs make release. The files are in dist/ of the source.
func buildRelease(t *testing.T, source, version string) release {
	t.Helper()
	build := exec.CommandContext(t.Context(), "make", "release", "VERSION="+version)
	build.Dir = source
	build.Env = slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "MAKE") })
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("building version %s: %v: %s", version, err, out)
	}
	return release{version: version, dir: filepath.Join(source, "dist")}
}

// command returns a documented command with the names of the files of this release: there, * stands for the version.
func (r release) command(documented string) string {
	return strings.NewReplacer("grapevine-*", "grapevine-"+r.version, "grapevine_*", "grapevine_"+r.version, "amd64", runtime.GOARCH).Replace(documented)
}

// copyTo copies a file to the home directory of root on a machine.
func (r release) copyTo(m *machine.Machine, name string) error {
	content, err := os.ReadFile(filepath.Join(r.dir, name))
	if err != nil {
		return err
	}
	return m.WriteFile("/root/"+name, string(content))
}
