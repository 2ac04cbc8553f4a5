package faults

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/test/judge"
	"github.com/grapevine-mesh/grapevine/test/try"
)

var recordings = flag.String("recordings", "testdata/recordings", "directory of recordings that TestRecordings judges again")

// The files of a recording, beside the answers.
const (
	truthFile  = "truth.json"
	screenFile = "screen.txt"
)

// truth describes a recorded fault. agent/diagnosis/evaluate reads it, too.
type truth struct {
	Name     string    `json:"name"`
	Injected string    `json:"injected"`
	ID       string    `json:"id"` // these three are of its expectation
	Node     string    `json:"node"`
	Says     string    `json:"says"`
	Observer string    `json:"observer"`
	KnownIDs []string  `json:"known_ids"`
	Began    time.Time `json:"began"`
	Complete float64   `json:"injected_after_seconds"`
	Healed   float64   `json:"healed_after_seconds"`
}

func (rec *recording) writeTruth() error {
	f := rec.fault
	text, err := json.MarshalIndent(truth{
		Name: f.Name, Injected: f.Injected, ID: f.Expect.Cause, Node: f.Expect.Node, Says: f.Expect.Says,
		Observer: rec.observer, KnownIDs: rec.knownIDs,
		Began: rec.began.UTC(), Complete: rec.injected.Seconds(), Healed: rec.healed.Seconds(),
	}, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(rec.dir, truthFile), text, 0o644)
}

func (r truth) isDuringFault(s *diagnosis.Status) bool {
	after := s.Time.Sub(r.Began).Seconds()
	return after >= r.Complete && after <= r.Healed
}

// saveAnswer writes a file for grapevine status --from. It has the evidence and the steps as the agent gave them.
func saveAnswer(dir string, after time.Duration, text string) error {
	return os.WriteFile(filepath.Join(dir, fmt.Sprintf("t%02d.json", int(after.Seconds()))), []byte(text), 0o644)
}

// TestRecordings judges what a run has recorded by the expectations that the faults have now. The recordings in
// testdata are from real clusters, each with only one of its answers.
func TestRecordings(t *testing.T) {
	judged := 0
	for _, f := range readAllFaults(t) {
		dir := filepath.Join(*recordings, f.Name)
		if _, err := os.Stat(filepath.Join(dir, screenFile)); err != nil {
			continue
		}
		judged++
		t.Run(f.Name, func(t *testing.T) {
			if verdict := judgeRecording(t, dir, f.Expect); len(verdict) > 0 {
				t.Error(strings.Join(verdict, "\n"))
			}
		})
	}
	if judged == 0 {
		t.Errorf("%s has no recording of a fault with a cause", *recordings)
	}
}

// Of a recording, only the answers between the injection and the repair count, in their order.
func TestJudgeRecording(t *testing.T) {
	rec := &recording{dir: t.TempDir(), observer: "node-2", began: time.Now(), injected: 5 * time.Second, healed: 110 * time.Second}
	for second, ids := range map[int][]string{1: {"kubelet", "early"}, 20: {"kubelet"}, 100: {"lease"}, 120: {"kubelet", "late"}} {
		after := time.Duration(second) * time.Second
		answer := diagnosis.Status{Node: rec.observer, Time: rec.began.Add(after)}
		for _, id := range ids {
			answer.Causes = append(answer.Causes, diagnosis.Cause{Group: diagnosis.Group{ID: id, Text: "it fails"}})
		}
		text, err := json.Marshal(answer)
		try.Must(t, err)
		try.Must(t, saveAnswer(rec.dir, after, string(text)))
	}
	try.Must(t, rec.writeTruth())
	try.Must(t, os.WriteFile(filepath.Join(rec.dir, screenFile), nil, 0o644))
	got := judgeRecording(t, rec.dir, judge.Expectation{Cause: "^kubelet$", Reason: "fails"})
	want := []string{"a wrong step 1", "another cause: it fails (lease)", "the cause is no longer the first", "the terminal does not show"}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func judgeRecording(t *testing.T, dir string, expect judge.Expectation) []string {
	var recorded truth
	readJSON(t, filepath.Join(dir, truthFile), &recorded)
	var answers []*diagnosis.Status
	for _, pattern := range []string{"t[0-9]*.json", "from-*/t[0-9]*.json"} {
		paths, err := filepath.Glob(filepath.Join(dir, pattern))
		try.Must(t, err)
		for _, path := range paths {
			answer := &diagnosis.Status{}
			readJSON(t, path, answer)
			if recorded.isDuringFault(answer) {
				answers = append(answers, answer)
			}
		}
	}
	slices.SortFunc(answers, func(a, b *diagnosis.Status) int { return a.Time.Compare(b.Time) })
	j := judge.New(expect, recorded.Observer, recorded.KnownIDs)
	for _, answer := range answers {
		j.Add(answer)
	}
	screen, err := os.ReadFile(filepath.Join(dir, screenFile))
	try.Must(t, err)
	return j.Verdict(string(screen))
}

func readJSON[T truth | diagnosis.Status](t *testing.T, path string, content *T) {
	text, err := os.ReadFile(path)
	try.Must(t, err)
	try.Must(t, json.Unmarshal(text, content))
}
