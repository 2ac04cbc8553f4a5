package faults

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// clearTimeout is how long a recording continues after the end of the fault.
const clearTimeout = 100 * time.Second

// recording has the answers of all agents during and after a fault.
type recording struct {
	fault    fault
	knownIDs []string // of complaints from before the fault
	dir      string
	began    time.Time

	healed      time.Duration // when the fault was ended, since it began
	timeToClear time.Duration // see result

	mu       sync.Mutex
	samples  map[string][]sample          // by node, oldest first
	causes   map[string][]diagnosis.Cause // by node: the new ones in its latest answer; none if it does not answer
	findings []finding                    // only of a fault with explanations, oldest first
}

// sample is the answer of an agent.
type sample struct {
	time        time.Duration // since the fault began
	namesFault  bool          // the first cause is the true one
	falseCauses []string      // IDs
	isClear     bool          // there is no new complaint
	problems    []string      // all results that are not OK, see describe
}

// record injects a fault, and ends it when hold returns. Meanwhile, it records the answers of all agents. For a fault of
// the first table it continues until they are clear, or clearTimeout has passed. The directory of the fault gets
// truth.json, which describes it, tNN.json, the answer of the first node after NN seconds, and from-NODE/ with the answers
// of the others.
func (c *cluster) record(t *testing.T, f fault, hold func(*recording)) *recording {
	_, before, err := c.queryStatus(t.Context(), c.first)
	try.Must(t, err)
	t.Log(f.Injected)
	rec := &recording{
		fault:    f,
		knownIDs: complaintIDs(before),
		dir:      createRecordingDir(t, f.Name),
		began:    time.Now(),
		samples:  map[string][]sample{},
		causes:   map[string][]diagnosis.Cause{},
	}
	var polling sync.WaitGroup
	defer polling.Wait()
	ctx, stopPolling := context.WithCancel(t.Context())
	defer stopPolling()
	for node := range c.clients {
		nodeDir := rec.dir
		if node != c.first {
			nodeDir = filepath.Join(rec.dir, "from-"+node)
			try.Must(t, os.Mkdir(nodeDir, 0o755))
		}
		polling.Go(func() { c.poll(ctx, rec, node, nodeDir) })
	}
	c.injectAndEnd(t, rec, hold)
	if f.Screen == "" {
		rec.timeToClear = rec.awaitClear(rec.healed, len(c.clients))
	}
	return rec
}

func (c *cluster) injectAndEnd(t *testing.T, rec *recording, hold func(*recording)) {
	defer func() { // also if hold ends the test
		rec.healed = time.Since(rec.began)
		if err := rec.writeTruth(); err != nil {
			t.Error(err)
		}
		if err := c.end(t, rec.fault); err != nil {
			t.Errorf("ending the fault: %v", err)
		}
	}()
	if err := c.inject(t.Context(), rec.fault.Inject); err != nil {
		t.Errorf("injecting the fault: %v", err)
	}
	hold(rec)
}

func createRecordingDir(t *testing.T, name string) string {
	dir := filepath.Join(*out, name)
	try.Must(t, os.RemoveAll(dir))
	try.Must(t, os.MkdirAll(dir, 0o755))
	return dir
}

// saveAnswer writes a file for grapevine status --from.
func saveAnswer(dir string, after time.Duration, text string) error {
	return os.WriteFile(filepath.Join(dir, fmt.Sprintf("t%02.0f.json", after.Seconds())), []byte(text), 0o644)
}

// startAlerting starts a Prometheus that scrapes a node, and an Alertmanager.
func (c *cluster) startAlerting(t *testing.T, node string) *real.Inbox {
	inbox := real.NeedInbox(t)
	// Alertmanager need not wait for further alerts of the same cause.
	config := strings.Replace(inbox.Config, "group_wait: 30s", "group_wait: 1s", 1)
	alertmanagerURL := real.NeedAlertmanager(t, config)
	real.NeedPrometheus(t, real.ScrapeConfig(t, c.forward(t, node), alertmanagerURL))
	return inbox
}

// pageSummaries returns the summary of each critical notification.
func pageSummaries(inbox *real.Inbox) []string {
	var summaries []string
	for _, notification := range inbox.Received("pager") {
		if notification.Status == "firing" {
			summaries = append(summaries, notification.Alerts[0].Annotations["summary"])
		}
	}
	return summaries
}

// poll asks an agent every second, and writes some of the answers to dir.
func (c *cluster) poll(ctx context.Context, rec *recording, node, dir string) {
	writeInterval := 5 * time.Second
	if rec.fault.Screen != "" { // it may be over after a few seconds
		writeInterval = time.Second
	}
	nextWrite := writeInterval
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for ; ctx.Err() == nil; <-tick.C {
		text, status, err := c.queryAnswer(ctx, node)
		if err != nil {
			rec.setCauses(node, nil)
			continue
		}
		now := time.Since(rec.began)
		if now >= nextWrite {
			rounded := now.Truncate(writeInterval)
			_ = saveAnswer(dir, rounded, text)
			nextWrite = rounded + writeInterval
		}
		rec.setCauses(node, status.Causes)
		addProblemsOfCauses(status)
		rec.add(node, now, status)
		rec.addFindings(now, status)
	}
}

func (rec *recording) setCauses(node string, causes []diagnosis.Cause) {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	rec.causes[node] = slices.DeleteFunc(slices.Clone(causes), func(cause diagnosis.Cause) bool { return rec.isKnown(cause.ID) })
}

func (rec *recording) latestCauses(node string) []diagnosis.Cause {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	return slices.Clone(rec.causes[node])
}

// add evaluates an answer and keeps the result.
func (rec *recording) add(node string, now time.Duration, status *diagnosis.Status) {
	s := sample{time: now, isClear: true}
	for _, cause := range status.Causes {
		if !rec.fault.allows(cause) && !rec.isKnown(cause.ID) {
			s.falseCauses = append(s.falseCauses, cause.ID)
		}
	}
	// Without a cause, the first unexplained problem is what a user sees first.
	switch {
	case len(status.Causes) > 0:
		s.namesFault = rec.fault.isNamedBy(status.Causes[0].Group)
	case len(status.Unexplained) > 0:
		s.namesFault = rec.fault.isNamedBy(status.Unexplained[0])
	}
	for _, id := range complaintIDs(status) {
		// The result of a smoke test stays until the next test.
		if id != "smoke" && !rec.isKnown(id) {
			s.isClear = false
		}
	}
	for _, problem := range status.Problems {
		s.problems = append(s.problems, describe(problem))
	}
	rec.mu.Lock()
	defer rec.mu.Unlock()
	rec.samples[node] = append(rec.samples[node], s)
}

// hasSmokeProblem reports whether a smoke test has failed or was not possible.
func (rec *recording) hasSmokeProblem() bool {
	for _, samples := range rec.samples {
		for _, s := range samples {
			if slices.ContainsFunc(s.problems, func(problem string) bool { return strings.Contains(problem, "|smoke|") }) {
				return true
			}
		}
	}
	return false
}

func (rec *recording) isKnown(id string) bool { return slices.Contains(rec.knownIDs, id) }

// awaitClear returns the time from the end of the fault until the answers of all agents are
// clear, or 0 after clearTimeout.
func (rec *recording) awaitClear(healed time.Duration, agents int) time.Duration {
	for time.Since(rec.began) < healed+clearTimeout {
		time.Sleep(time.Second)
		if rec.isClear(healed, agents) {
			return time.Since(rec.began) - healed
		}
	}
	return 0
}

// isClear reports whether the latest answers of all agents are clear. They must be from some
// time after the end of the fault, because problems may appear only then.
func (rec *recording) isClear(healed time.Duration, agents int) bool {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	if len(rec.samples) < agents {
		return false
	}
	for _, samples := range rec.samples {
		latest := samples[len(samples)-1]
		if !latest.isClear || latest.time < healed+3*time.Second {
			return false
		}
	}
	return true
}

// writeTruth describes the fault for agent/diagnosis/evaluate.
func (rec *recording) writeTruth() error {
	truth, err := json.MarshalIndent(map[string]any{
		"name":                 rec.fault.Name,
		"injected":             rec.fault.Injected,
		"cause":                rec.fault.Cause,
		"reason":               rec.fault.Reason,
		"id":                   rec.fault.ID,
		"node":                 rec.fault.Node,
		"began":                rec.began.UTC(),
		"healed_after_seconds": rec.healed.Seconds(),
	}, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(rec.dir, "truth.json"), truth, 0o644)
}
