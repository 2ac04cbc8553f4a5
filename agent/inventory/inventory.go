// Package inventory keeps track of how this node is set up, and notices changes: once a minute, and at once when a
// problem begins or ends. It turns both into the facts of package change.
package inventory

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"

	"github.com/grapevine-mesh/grapevine/internal/base/beat"
	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
	"github.com/grapevine-mesh/grapevine/internal/base/limited"
	"github.com/grapevine-mesh/grapevine/internal/base/savedfile"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

const (
	interval    = time.Minute
	minInterval = 3 * time.Second // while results change all the time
	// restartInterval applies while a program whose files were changed may be restarting.
	restartInterval = 10 * time.Second
	// scanPatience is how long a new problem waits for the scan, so that other nodes get it with its change.
	scanPatience = 250 * time.Millisecond
)

// Config is what a Tracker needs.
type Config struct {
	Files  nodefiles.Files
	File   string // has the state for the next run
	Logger log.Logger
	// Onsets returns when the present problems of the cluster have begun; may be nil.
	Onsets func() []time.Time
	// Elsewhere returns the values of the facts health.Content that other nodes have for a subject; may be nil.
	Elsewhere func(subject string) []string
	// StopTimeout is how long Run waits for a scan when the agent stops.
	StopTimeout time.Duration
}

// Tracker scans the node. Its methods may be called from several goroutines, and only Run and Scan use the disk.
type Tracker struct {
	cfg     Config
	scanNow chan struct{}
	changed chan struct{}
	// awaited is received from while a scan can begin at once. The value is closed when that scan ends.
	awaited chan chan struct{}

	// These are used by one scan at a time.
	state        *state // nil before the first
	lastGood     *lastGoodFile
	movedPods    movedPods
	saveFailed   bool
	skipped      skips    // by the last scan
	firstSkipped []string // files that the log has named as beyond the limit

	mu         sync.Mutex   // guards what follows
	reported   health.Facts // what checks know of the setup
	problems   []health.Result
	facts      health.Facts
	lastChange time.Time // zero: none is shared
	hasTrials  bool
	missed     []*nodefiles.HangError // by the last scan
	scanBegan  time.Time              // with its monotonic reading
	unfinished health.Facts           // while a scan takes too long
}

func isSameProblem(a, b health.Result) bool {
	return a.Check == b.Check && a.Subject == b.Subject && a.Status == b.Status && a.Form == b.Form
}

// New returns a Tracker. It opens no file.
func New(cfg Config) *Tracker {
	return &Tracker{
		cfg: cfg, movedPods: movedPods{elsewhere: cfg.Elsewhere},
		scanNow: make(chan struct{}, 1), changed: make(chan struct{}, 1), awaited: make(chan chan struct{}),
	}
}

// Run scans until ctx ends, even if a disk hangs.
func (t *Tracker) Run(ctx context.Context) {
	// A scan may still save its result when the agent stops.
	scanCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	context.AfterFunc(ctx, func() { time.AfterFunc(t.cfg.StopTimeout, cancel) })
	var caller blocking.Caller[struct{}]
	done := make(chan struct{})
	for {
		due := beat.After(interval)
		_, err := caller.Do(scanCtx, func(step func(string)) (struct{}, error) {
			step("scanning the node")
			t.Scan()
			return struct{}{}, nil
		})
		close(done)
		done = make(chan struct{})
		if err != nil && ctx.Err() == nil {
			level.Warn(t.cfg.Logger).Log("msg", "looking for changes failed", "err", err)
		}
		if !wake.Wait(ctx, beat.After(minInterval)) {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-due:
		case <-t.scanNow:
		case done = <-t.awaited:
		}
	}
}

// Changed receives a value when there are new facts to publish.
func (t *Tracker) Changed() <-chan struct{} { return t.changed }

// LastChange returns the time of the newest change of the last day, or the zero time.
func (t *Tracker) LastChange() time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.lastChange
}

// Complete adds setup and changes to a snapshot. It asks for a scan if the snapshot has other problems than the
// last one, if checks report another setup, if a path responds again, or if the clock has been set.
func (t *Tracker) Complete(s *health.Snapshot) {
	var reported, others health.Facts
	for _, f := range s.Facts.Sorted() {
		if f.Name == health.Setup {
			reported = append(reported, f)
		} else {
			others = append(others, f)
		}
	}
	var problems []health.Result
	for i := range s.Results {
		if r := &s.Results[i]; r.Status != health.OK {
			problems = append(problems, *r)
		}
	}
	t.mu.Lock()
	needsScan := !slices.EqualFunc(problems, t.problems, isSameProblem) || !slices.Equal(reported, t.reported)
	needsScan = needsScan || slices.ContainsFunc(t.missed, (*nodefiles.HangError).IsOver)
	needsScan = needsScan || t.clockStepLocked(time.Now()) != 0
	t.problems = problems
	t.reported = reported
	t.mu.Unlock()
	if needsScan {
		t.awaitScan()
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	s.Facts = slices.Concat(others, t.facts, t.unfinished, otherHangs(t.cfg.Files, t.missed))
	if !t.lastChange.IsZero() || t.hasTrials {
		s.Facts = append(s.Facts, change.ClockReference(s.Results)...)
	}
}

// awaitScan asks for a scan, and waits briefly for its end if it begins at once.
func (t *Tracker) awaitScan() {
	done := make(chan struct{})
	select {
	case t.awaited <- done:
	default:
		t.ScanSoon()
		return
	}
	select {
	case <-done:
	case <-time.After(scanPatience):
	}
}

// ScanSoon asks for a scan, because other nodes have a problem that this one may have caused.
func (t *Tracker) ScanSoon() { wake.Up(t.scanNow) }

// Scan looks at the node once. It must not be called while Run is running.
func (t *Tracker) Scan() {
	defer t.watchScan()()
	if t.state == nil {
		t.state = t.load()
		t.lastGood = loadLastGood(filepath.Join(filepath.Dir(t.cfg.File), "lastgood.json"), t.cfg.Logger, time.Now().UTC())
	}
	isClockSet := t.followClock()
	now := time.Now().UTC()
	found := items{}
	t.mu.Lock()
	for _, f := range t.reported {
		found.addReported(f)
	}
	t.lastGood.noteProblems(t.problems, now)
	t.mu.Unlock()
	files, missed := t.cfg.Files.Track()
	files.Patience = pathPatience
	found.addMachine(files, t.state.Items)
	if devices, err := readDevices(); err == nil {
		found.addAddresses(devices, files.KeepalivedAddresses(), t.state.Items)
	}
	skipped := skips{}
	t.logTooMany(found.addFiles(files, t.state.Items, skipped))
	scanned := cmp.Or(t.state.Scanned, now)
	t.movedPods.replaceOutdated(t.state, found, now)
	isModified := t.state.update(found, files, now)
	for _, hang := range missed.All() {
		skipped[hang.Path] = noResponse
	}
	isModified = t.state.noteSkipped(skipped, scanned) || isModified
	trials := t.followTrials(scanned, now)
	t.movedPods.noteGood(t.state.Items, now, t.onsets)
	t.share(slices.Concat(t.state.setup(found), t.movedPods.facts(), t.shareGaps(skipped)), trials, missed.All())
	t.lastGood.save()
	if isModified || isClockSet || t.saveFailed {
		t.save()
	}
}

// followClock moves all times if the clock has been set since the last scan, and reports whether it has.
func (t *Tracker) followClock() bool {
	now := time.Now()
	t.mu.Lock()
	step := t.clockStepLocked(now)
	t.scanBegan = now
	t.mu.Unlock()
	if step != 0 {
		t.state.move(step)
		t.lastGood.move(step)
	}
	return step != 0
}

func (t *Tracker) clockStepLocked(now time.Time) time.Duration {
	return change.ClockStep(cmp.Or(t.scanBegan, now), now)
}

// followTrials takes in the edits that a scan has found, and returns the facts about what differs from the last good state.
func (t *Tracker) followTrials(lastScan, now time.Time) health.Facts {
	good := t.lastGood
	o := &observation{now: now, lastScan: lastScan, watched: good.loaded, older: good.older}
	for _, edit := range t.state.edits {
		good.add(edit, t.state.Items[change.Subject(edit.Kind, edit.Name)], o)
	}
	good.Trials = slices.DeleteFunc(good.Trials, func(tr *trial) bool { return t.movedPods.hasLeft(tr, now) })
	if len(good.Trials) == 0 {
		return nil
	}
	o.starts = t.cfg.Files.ProcessStarts(good.processes())
	o.onsets = t.onsets()
	good.observe(o)
	if slices.ContainsFunc(good.Trials, func(tr *trial) bool { return tr.mayBeRestarting(now) }) {
		time.AfterFunc(restartInterval, t.ScanSoon)
	}
	return good.facts()
}

// onsets returns when the present problems of the cluster have begun, by the clock as it is set now.
func (t *Tracker) onsets() (onsets []time.Time) {
	if t.cfg.Onsets == nil {
		return nil
	}
	for _, onset := range t.cfg.Onsets() {
		onsets = append(onsets, onset.Add(change.ClockStep(onset, time.Now())))
	}
	return onsets
}

func (t *Tracker) share(facts, trials health.Facts, missed []*nodefiles.HangError) {
	t.mu.Lock()
	defer t.mu.Unlock()
	facts = append(facts, trials...)
	t.hasTrials = len(trials) > 0
	t.missed = missed
	t.lastChange = time.Time{}
	for _, c := range t.state.Changes {
		facts = append(facts, c.Fact())
		t.lastChange = c.Time
	}
	if !slices.Equal(facts, t.facts) {
		t.facts = facts
		wake.Up(t.changed)
	}
}

func (t *Tracker) load() *state {
	saved, err := readSaved[state](t.cfg.File)
	if err != nil {
		level.Warn(t.cfg.Logger).Log("msg", "changes from before this start are not known", "file", t.cfg.File, "err", err)
	}
	if err != nil || saved.Version != stateVersion || saved.Items == nil || saved.Repeats == nil {
		return newState()
	}
	saved.maskSecrets()
	return &saved
}

// readSaved returns the zero value if there is no such file. It waits for a disk that hangs, because a new state
// would replace the saved one.
func readSaved[T state | lastGood](file string) (saved T, _ error) {
	info, err := os.Stat(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return saved, nil
	case err != nil:
		return saved, err
	case !info.Mode().IsRegular():
		return saved, errors.New("not a regular file")
	}
	content, err := limited.ReadFile(file, limited.StateFile)
	if err == nil {
		err = json.Unmarshal(content, &saved)
	}
	return saved, err
}

func (t *Tracker) save() {
	err := savedfile.Save(t.cfg.File, t.state)
	if err != nil && !t.saveFailed {
		level.Warn(t.cfg.Logger).Log("msg", "the next run may miss or repeat changes of this node", "err", err)
	}
	t.saveFailed = err != nil
}
