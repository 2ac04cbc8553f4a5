package inventory

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/go-kit/log"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
	"github.com/grapevine-mesh/grapevine/test/samples"
)

// After an upgrade, the agent reports what was changed since the released version last saw the node, and no other
// setting. It shares the checksum that the released version has for the same file: otherwise, the nodes of a cluster
// with both versions would seem to differ.
func TestReleasedInventory(t *testing.T) {
	const config = "/var/lib/kubelet/config.yaml"
	const stored = config + " (cgroupDriver from systemd to cgroupfs)"
	samples.Each(t, "inventory.json", func(t *testing.T, v samples.Version) {
		for driver, want := range map[string]struct {
			checksum string // from differences.json
			changes  []string
		}{
			"cgroupfs": {"checksum 65bb", []string{stored}},
			"systemd":  {"checksum fb90", []string{stored, config + " (cgroupDriver from cgroupfs to systemd)"}},
		} {
			snapshot := scanOnce(t, map[string]string{
				"inventory.json": string(v.Read(t, "inventory.json")),
				config: "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n" +
					"cgroupDriver: " + driver + "\nstaticPodPath: /etc/kubernetes/manifests\n",
				"/etc/os-release":                 `PRETTY_NAME="Debian GNU/Linux 13 (trixie)"`,
				"/proc/sys/kernel/osrelease":      "6.12.0",
				"/proc/sys/kernel/random/boot_id": "00000000-0000-4000-8000-000000000002",
			})
			var changes []string
			for _, shared := range change.Of(&clusterview.Node{Snapshot: snapshot}) {
				c, _ := shared.Decode()
				// The test has no credentials of the kubelet, and the addresses and the processor of the real machine.
				isOfTest := c.Kind == change.Credential || c.Kind == change.Addresses || c.Name == "architecture"
				if !isOfTest {
					changes = append(changes, c.String())
				}
			}
			if !slices.Equal(slices.Sorted(slices.Values(changes)), slices.Sorted(slices.Values(want.changes))) {
				t.Errorf("with %s, the changes are %q, want %q", driver, changes, want.changes)
			}
			checksum := health.Fact{Name: health.Setup, Subject: change.Subject(change.KubeletFile, config), Value: want.checksum}
			if !slices.Contains(snapshot.Facts, checksum) {
				t.Errorf("with %s, %+v is not in %+v", driver, checksum, snapshot.Facts)
			}
		}
	})
}

// scanOnce starts a tracker on a node with these files, and returns what other nodes get after its first scan.
func scanOnce(t *testing.T, contents map[string]string) *health.Snapshot {
	t.Helper()
	root := t.TempDir()
	for name, content := range contents {
		file := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	files := nodefiles.Files{Root: root, Proc: root + "/proc", Sys: root + "/sys"}
	tracker := New(Config{Files: files, File: filepath.Join(root, "inventory.json"), Logger: log.NewNopLogger()})
	tracker.Scan()
	var snapshot health.Snapshot
	tracker.Complete(&snapshot)
	snapshot.Facts = snapshot.Facts.Sorted()
	return &snapshot
}
