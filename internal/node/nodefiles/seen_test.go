package nodefiles

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/test/try"
)

// The data directory of an etcd that a script starts is only known while it runs. After that it is remembered, also
// by the next run, until the service is disabled.
func TestServiceThatDoesNotRun(t *testing.T) {
	const enabled = "/etc/systemd/system/multi-user.target.wants/etcd.service"
	files := process("etcd", "0::/system.slice/etcd.service", []string{"etcd", "--data-dir=/srv/etcd"}, []string{"ETCD_INITIAL_CLUSTER_TOKEN=secret"})
	files[enabled] = "[Service]\nExecStart=/usr/local/bin/start-etcd\n"
	node := newNode(t, files)
	saved := filepath.Join(t.TempDir(), "services.json")
	dataDir := func() string {
		t.Helper()
		seen, err := LoadSeen(saved)
		if err != nil {
			t.Fatal(err)
		}
		node.Seen = seen
		e, err := node.Etcd()
		if err != nil {
			t.Fatal(err)
		}
		return e.Data
	}

	if got := dataDir(); got != "/srv/etcd" {
		t.Errorf("while it runs: %q", got)
	}
	saveOnce(t, node.Seen)
	content, err := os.ReadFile(saved)
	if err != nil || strings.Contains(string(content), "secret") {
		t.Errorf("saved: %s, %v", content, err)
	}

	if err := os.RemoveAll(node.Path("/proc/4711")); err != nil {
		t.Fatal(err)
	}
	searches.Clear()
	if got := dataDir(); got != "/srv/etcd" {
		t.Errorf("after it has stopped: %q", got)
	}

	if err := os.Remove(node.Path(enabled)); err != nil {
		t.Fatal(err)
	}
	if e, err := node.Etcd(); err == nil {
		t.Errorf("after it was disabled: %+v", e)
	}
}

// saveOnce returns when what has changed is on the disk.
func saveOnce(t *testing.T, seen *Seen) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		seen.Save(ctx, func(err error) { t.Error(err) })
	}()
	try.Every(time.Millisecond).Until(t, "the file is saved", func(context.Context) error {
		_, err := os.Stat(seen.file)
		return err
	})
	cancel()
	<-ended
}

// A damaged file costs what it knew, not more. One of a later version is left alone until something changes.
func TestServicesThatCannotBeRead(t *testing.T) {
	for content, wantErr := range map[string]bool{
		"{":  true,
		"[]": true,
		`{"version": 2, "services": {"etcd": {"service": "etcd"}}}`: false,
		`{"version": 1}`: false,
	} {
		file := filepath.Join(t.TempDir(), "services.json")
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		seen, err := LoadSeen(file)
		if (err != nil) != wantErr || len(seen.services) != 0 {
			t.Errorf("%s: %v, %v", content, seen.services, err)
		}
		seen.add("etcd", seenService{Service: "etcd"})
		if _, ok := seen.get("etcd"); !ok {
			t.Errorf("%s: nothing new is remembered", content)
		}
	}
}

// StaticPod removes a flag from its result if the configuration file cannot be read. Save may read what is
// remembered at the same time.
func TestRememberedFlagsStayAsTheyAre(t *testing.T) {
	args := []string{"kube-scheduler", "--leader-elect=true", "--config=/etc/missing.yaml"}
	node := newNode(t, process("kube-scheduler", "0::/system.slice/kube-scheduler.service", args, nil))
	var err error
	node.Seen, err = LoadSeen(filepath.Join(t.TempDir(), "services.json"))
	if err != nil {
		t.Fatal(err)
	}
	instance, err := node.StaticPod("kube-scheduler")
	if err != nil || instance.Flags["leader-elect"] != "" {
		t.Fatalf("got %+v, %v", instance, err)
	}
	if seen, _ := node.Seen.get("kube-scheduler"); seen.Settings["leader-elect"] != "true" {
		t.Errorf("remembered: %+v", seen)
	}
}
