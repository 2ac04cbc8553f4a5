package inventory

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles/nodefilestest"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

// gapsOf returns what the list of changes and the status learn of a node.
func gapsOf(tracker *Tracker) (gaps []string) {
	var snapshot health.Snapshot
	tracker.Complete(&snapshot)
	snapshot.Facts = snapshot.Facts.Sorted()
	for _, gap := range change.GapsOf(&snapshot) {
		gaps = append(gaps, gap.What()+": "+gap.Why)
	}
	for _, fact := range snapshot.FactsOf(health.Untested) {
		gaps = append(gaps, fmt.Sprintf("not covered: %s (%s)", fact.Subject, fact.Value))
	}
	return gaps
}

func TestPathThatHangs(t *testing.T) {
	var logged strings.Builder
	tracker := newTracker(t)
	tracker.cfg.Logger = log.NewLogfmtLogger(&logged)
	heal := nodefilestest.Hang(t, tracker.cfg.Files, "/etc/kubernetes/manifests")
	edit(t, tracker, "touch etc/kubernetes/manifests/new.yaml; sleep 1.1")
	got := edit(t, tracker, "sed -i s/110/120/ var/lib/kubelet/config.yaml")
	want := []string{"/var/lib/kubelet/config.yaml (maxPods from 110 to 120)"}
	if !slices.Equal(got, want) {
		t.Errorf("while it hangs: %q", got)
	}
	wantGaps := []string{"changes in /etc/kubernetes/manifests: no response", "not covered: changes in /etc/kubernetes/manifests (no response)"}
	if gaps := gapsOf(tracker); !slices.Equal(gaps, wantGaps) {
		t.Errorf("gaps: %q", gaps)
	}
	if strings.Count(logged.String(), "\n") != 1 || !strings.Contains(logged.String(), "path=/etc/kubernetes/manifests ") {
		t.Errorf("log: %s", &logged)
	}

	heal()
	tracker = New(tracker.cfg)
	if got := edit(t, tracker, "true"); !slices.Equal(got, slices.Insert(want, 0, "/etc/kubernetes/manifests/new.yaml (new file)")) {
		t.Errorf("afterwards: %q", got)
	}
	if gaps := gapsOf(tracker); gaps != nil {
		t.Errorf("gaps afterwards: %q", gaps)
	}
}

func TestScanThatDoesNotFinish(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tracker := New(Config{Logger: log.NewNopLogger()})
		end := tracker.watchScan()
		time.Sleep(maxScanTime + time.Second)
		if gaps := gapsOf(tracker); !slices.Equal(gaps, []string{"changes: " + unfinished, "not covered: changes (" + unfinished + ")"}) {
			t.Errorf("got %q", gaps)
		}
		end()
		if gaps := gapsOf(tracker); gaps != nil {
			t.Errorf("afterwards: %q", gaps)
		}
	})
}

func TestLastScanOfAFileInASkippedDirectory(t *testing.T) {
	now := time.Now()
	earlier := now.Add(-time.Hour)
	for directory, want := range map[string]time.Time{"/": earlier, "/etc": earlier, "/etc/hosts": earlier, "/etc/host": now} {
		s := state{Scanned: now, Skipped: map[string]time.Time{directory: earlier}}
		if got := s.lastScanOf("/etc/hosts"); !got.Equal(want) {
			t.Errorf("%s is skipped: got %v, want %v", directory, got, want)
		}
	}
}

func TestGapsAreLimitedAndLoggedOnce(t *testing.T) {
	var logged strings.Builder
	tracker := New(Config{Logger: log.NewLogfmtLogger(&logged)})
	tracker.state = newState()
	skipped := skips{"/many": tooMany}
	for i := range maxGaps {
		skipped[fmt.Sprint("/large-", i)] = tooLarge
	}
	tracker.shareGaps(skipped)
	gaps := change.GapsOf(&health.Snapshot{Facts: tracker.shareGaps(skipped).Sorted()})
	if len(gaps) != maxGaps || strings.Count(logged.String(), "\n") != maxGaps {
		t.Errorf("%d gaps, and the log has:\n%s", len(gaps), &logged)
	}
}
