package inventory

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-kit/log"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const (
	manifest = "/etc/kubernetes/manifests/kube-apiserver.yaml"
	install  = `mkdir -p etc/kubernetes/manifests etc/kubernetes/pki etc/containerd var/lib/kubelet opt/cni/bin proc/sys/net/ipv4 proc/sys/kernel/random
printf 'spec:\n containers:\n - image: api:v1\n   command:\n   - kube-apiserver\n   - --login=hunter2\n' >$M
echo 'maxPods: 110' >var/lib/kubelet/config.yaml
echo 'KUBELET_KUBEADM_ARGS="--v=2"' >var/lib/kubelet/kubeadm-flags.env
printf 'SystemdCgroup = true\npassword = "hunter2"\n' >etc/containerd/config.toml
echo 1 | tee etc/kubernetes/pki/sa.key etc/kubernetes/kubelet.conf opt/cni/bin/bridge proc/sys/net/ipv4/ip_forward proc/sys/kernel/random/boot_id`
)

func newTracker(t testing.TB) *Tracker {
	root := t.TempDir()
	files := nodefiles.Files{Root: root, Proc: root + "/proc", Sys: root + "/sys"}
	tracker := New(Config{Files: files, File: filepath.Join(root, "inventory.json"), Logger: log.NewNopLogger()})
	edit(t, tracker, install)
	return tracker
}

// runScript runs a script in the root of the node.
func runScript(t testing.TB, tracker *Tracker, script string) {
	t.Helper()
	// The pause is longer than a tick of the clock that files get their times from.
	shell := exec.CommandContext(t.Context(), "sh", "-ec", "sleep 0.02; M=."+manifest+"\n"+script)
	shell.Dir = tracker.cfg.Files.Root
	if out, err := shell.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

// edit runs a script, and returns the changes that other nodes get after a scan.
func edit(t testing.TB, tracker *Tracker, script string) (changes []string) {
	t.Helper()
	runScript(t, tracker, script)
	tracker.Scan()
	var snapshot health.Snapshot
	tracker.Complete(&snapshot)
	snapshot.Facts = snapshot.Facts.Sorted()
	saved, _ := os.ReadFile(tracker.cfg.File)
	if all := fmt.Sprint(snapshot.Facts, string(saved)); strings.Contains(all, "hunter") {
		t.Errorf("a password is shared or saved: %s", all)
	}
	for _, shared := range change.Of(&clusterview.Node{Snapshot: &snapshot}) {
		if c, _ := shared.Decode(); c.Kind != change.Addresses { // those of the real machine
			changes = append(changes, c.String())
		}
	}
	return changes
}

func TestChangesAcrossRestart(t *testing.T) {
	for _, c := range []struct{ name, script, want string }{
		{"new flag", "echo '   - --audit-log-maxages=3' >>$M", manifest + " (new flag --audit-log-maxages)"},
		{"secret value", "sed -i s/hunter2/hunter3/ $M", manifest + " (flag --login changed)"},
		{"attached secret", "echo '   - -phunter2' >>$M", manifest + " (edited)"},
		{"removed flag", "sed -i /login/d $M", manifest + " (flag --login removed)"},
		{"image", "sed -i s/v1/v2/ $M", manifest + " (image from api:v1 to api:v2)"},
		{"syntax", "echo '{' >>$M", manifest + " (edited, cannot be parsed)"},
		{"old copy", "cp $M old; touch -d 2020-01-01 old; mv old $M.bak", manifest + ".bak (new file)"},
		{"moved away", "mv $M .", manifest + " (removed)"},
		{"key", "echo hunter2 >etc/kubernetes/pki/sa.key", "/etc/kubernetes/pki/sa.key (replaced)"},
		{"kubelet", "echo 'maxPods: many' >var/lib/kubelet/config.yaml", "/var/lib/kubelet/config.yaml (maxPods from 110 to many)"},
		{"kubelet flag", "sed -i 's/--v/--max-pods=9 --v/' var/lib/kubelet/*.env", "/var/lib/kubelet/kubeadm-flags.env (new flag --max-pods=9)"},
		{"runtime", "sed -i s/true/false/ etc/containerd/*", "/etc/containerd/config.toml (SystemdCgroup from true to false)"},
		{"plugin", "rm opt/cni/bin/bridge", "/opt/cni/bin (program bridge removed)"},
		{"sysctl", "echo 0 >proc/sys/net/ipv4/ip_forward", "net.ipv4.ip_forward (1 to 0)"},
		{"reboot", "echo 2 >proc/sys/kernel/random/boot_id", "machine (rebooted)"},
		{"boot not known", "rm proc/sys/kernel/random/boot_id", ""},
		{"directory of backups", "mkdir etc/kubernetes/manifests/old", ""},
		{"CNI configuration", "mkdir -p etc/cni/net.d; echo {} >etc/cni/net.d/a.conf", "/etc/cni/net.d/a.conf (new file)"},
		{"same content", "cp $M new; mv new $M", ""},
		{"file of an editor", "touch etc/kubernetes/manifests/.swp", ""},
		{"unreadable", "rm $M; mkfifo $M", ""},
		{"huge", "truncate -s 1G $M", ""},
		{"many values", "seq -f '   - --v=%g' 9000 >>$M", manifest + " (edited)"},
		{"many settings", "seq -f '   - --f%g' 400 >>$M", manifest + " (edited)"},
		{"damaged state", "echo '{' >inventory.json", ""},
		{"state of a later version", `sed -i 's/"version":1/"version":2/' inventory.json; rm $M`, ""},
		{"state without items", `echo '{"version":1,"repeats":{}}' >inventory.json`, ""},
		{"state without repeats", `sed -i 's/"repeats":{}/"repeats":null/' inventory.json; rm $M`, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			cfg := newTracker(t).cfg
			for _, script := range []string{c.script, "true"} {
				if got := strings.Join(edit(t, New(cfg), script), "; "); got != c.want {
					t.Errorf("after %q: got %q, want %q", script, got, c.want)
				}
			}
		})
	}
}

func TestUnknownIsNoChange(t *testing.T) {
	tracker := newTracker(t)
	var got []string
	for _, version := range []string{"v1", "", "v1", "", "v2"} {
		tracker.Complete(&health.Snapshot{Facts: health.Facts{{Name: health.Setup, Subject: "version kubelet", Value: version}}})
		got = edit(t, tracker, "true")
	}
	if !slices.Equal(got, []string{"kubelet (v1 to v2)"}) {
		t.Errorf("got %q", got)
	}
}

func TestNewProblemAsksForOneScan(t *testing.T) {
	tracker := New(Config{})
	for i, status := range []health.Status{health.OK, health.Critical, health.Critical} {
		tracker.Complete(&health.Snapshot{Results: []health.Result{{Check: "kubelet", Status: status}}})
		if asks := len(tracker.scanNow) > 0; asks != (i == 1) {
			t.Fatalf("snapshot %d asks for a scan: %v", i, asks)
		} else if asks {
			<-tracker.scanNow
		}
	}
}

func BenchmarkScan(b *testing.B) {
	tracker := newTracker(b)
	for b.Loop() {
		tracker.Scan()
	}
}

func TestSkippedFilesAreLoggedOnce(t *testing.T) {
	var logged strings.Builder
	tracker := newTracker(t)
	tracker.cfg.Logger = log.NewLogfmtLogger(&logged)
	edit(t, tracker, "for i in $(seq 101 163); do touch etc/kubernetes/manifests/web-$i; done")
	if logged.Len() > 0 {
		t.Errorf("at the limit: %s", &logged)
	}
	edit(t, tracker, "touch etc/kubernetes/manifests/web-164")
	tracker.Scan()
	if strings.Count(logged.String(), "limit=64 first_skipped=/etc/kubernetes/manifests/web-164") != 1 {
		t.Errorf("above the limit: %s", &logged)
	}
}

func TestFailedSaveIsLoggedOnceAndRepeated(t *testing.T) {
	var logged strings.Builder
	cfg := newTracker(t).cfg
	cfg.File = filepath.Join(cfg.Files.Root, "storage", "inventory.json")
	cfg.Logger = log.NewLogfmtLogger(&logged)
	tracker := New(cfg)
	tracker.state = tracker.load()
	tracker.lastGood = loadLastGood(filepath.Join(cfg.Files.Root, "lastgood.json"), cfg.Logger, time.Now())
	edit(t, tracker, "touch storage")
	edit(t, tracker, "true")
	edit(t, tracker, "rm storage; mkdir storage")
	if _, err := os.Stat(cfg.File); err != nil || strings.Count(logged.String(), "\n") != 1 {
		t.Errorf("%v, and the log has:\n%s", err, &logged)
	}
}

func TestOtherSetupAsksForAScan(t *testing.T) {
	tracker := New(Config{})
	tracker.Complete(&health.Snapshot{Facts: health.Facts{{Name: health.Setup, Subject: "version kubelet", Value: "v2"}}})
	if len(tracker.scanNow) == 0 {
		t.Error("no scan is asked for")
	}
}

func TestOnlyChangesNeedAClockReference(t *testing.T) {
	tracker := New(Config{})
	for want, lastChange := range []time.Time{{}, noon} {
		tracker.lastChange = lastChange
		snapshot := health.Snapshot{Results: []health.Result{{Status: health.Critical, Since: noon}}}
		tracker.Complete(&snapshot)
		if got := snapshot.FactsOf(health.ClockReference); len(got) != want {
			t.Errorf("with a change at %v: %v", lastChange, got)
		}
	}
}

func TestFilesTellWhenTheyChanged(t *testing.T) {
	for _, script := range []string{"echo 22 >opt/cni/bin/bridge", "rm $M"} {
		tracker := newTracker(t)
		tracker.state.Scanned = time.Now().Add(timeResolution) // so that no earlier time of a file is taken
		edit(t, tracker, script)
		if changes := tracker.state.Changes; len(changes) != 1 || changes[0].Noticed {
			t.Errorf("after %q: %+v", script, changes)
		}
	}
}

func TestHugeFileIsASavedGap(t *testing.T) {
	tracker := newTracker(t)
	edit(t, tracker, "truncate -s 1G $M")
	if _, isSaved := tracker.load().Skipped[manifest]; !isSaved || tracker.skipped[manifest] != tooLarge {
		t.Errorf("saved: %v; skipped: %v", isSaved, tracker.skipped)
	}
}

func TestFileOfTheRuntimeIsCompared(t *testing.T) {
	facts := newTracker(t).facts
	if got := facts.About("runtime-file /etc/containerd/config.toml").Value; !strings.HasPrefix(got, "checksum ") {
		t.Errorf("the facts are %v", facts)
	}
}
