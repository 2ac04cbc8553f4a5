// Package silence keeps the silences of the cluster. Every agent stores all of them, and one agent shares each as a
// fact in its signed frames; when that agent is gone, another one takes its place. Facts have the time that is left
// instead of a timestamp, so the clocks of the nodes need not agree.
package silence

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/go-kit/log"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
	"github.com/grapevine-mesh/grapevine/internal/base/logging"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const (
	// maxActive is how many silences may be in effect when one is added.
	maxActive = 20
	// maxEntries also counts those that were ended early.
	maxEntries = 200
	// idLength is in characters of 5 bits.
	idLength = 12
)

// Config is what a Book needs.
type Config struct {
	File string // for what the next run needs to know
	View func() clusterview.View
	// FactChanges returns a number that changes when the facts of any node do.
	FactChanges func() uint64
	Logger      log.Logger
}

// Book has the silences that this agent knows. Its methods may be called from several goroutines.
type Book struct {
	cfg     Config
	changed chan struct{}

	mu        sync.Mutex        // guards what follows
	entries   map[string]*entry // by a random ID
	facts     health.Facts
	factsAt   time.Time // zero if facts are out of date
	isUnsaved bool

	saving       sync.Mutex // held while the file is written; guards what follows
	disk         blocking.Disk
	saveFailures logging.Reasons
}

// terms are the part of a silence that never changes.
type terms struct {
	What   string `json:"what,omitempty"`
	Node   string `json:"node,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// entry is a silence. It can only be ended or expire earlier, so nodes agree in whatever order they hear of that.
type entry struct {
	terms
	expires time.Time
	// isEnded is set if it was ended early. The entry stays until it expires, without its terms, so that a node that
	// was away does not bring the silence back.
	isEnded bool

	isShared   bool      // this node has it in its facts
	unsharedAt time.Time // since when no node has it in its facts; zero if one has
}

func (e *entry) isActive(now time.Time) bool { return !e.isEnded && e.expires.After(now) }

func (e *entry) end() {
	e.isEnded = true
	e.terms = terms{}
}

// New returns a Book with the silences that an earlier run has saved. Run keeps it up to date.
func New(cfg Config) *Book {
	b := &Book{cfg: cfg, changed: make(chan struct{}, 1), entries: map[string]*entry{}}
	b.restore(time.Now())
	return b
}

// Changed returns a channel that receives when this node has other facts to publish.
func (b *Book) Changed() <-chan struct{} { return b.changed }

// Active returns the silences that are in effect. The one that ends first comes first.
func (b *Book) Active() (active []diagnosis.Silence) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	for _, e := range b.entries {
		if e.isActive(now) {
			active = append(active, e.silence(now))
		}
	}
	slices.SortFunc(active, func(a, b diagnosis.Silence) int {
		return cmp.Or(a.Until.Compare(b.Until), cmp.Compare(a.Scope(), b.Scope()), cmp.Compare(a.Reason, b.Reason))
	})
	return active
}

// silence returns the entry with its end by the clock as it is set now.
func (e *entry) silence(now time.Time) diagnosis.Silence {
	until := now.Add(e.expires.Sub(now)).Round(time.Second).UTC()
	return diagnosis.Silence{What: e.What, Node: e.Node, Reason: e.Reason, Until: until}
}

// add adds a silence, which replaces those with the same scope.
func (b *Book) add(t terms, duration time.Duration) (diagnosis.Silence, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	hasSameScope := func(other terms) bool { return other.What == t.What && other.Node == t.Node }
	replaced := b.findActive(hasSameScope, now)
	if b.countActive(now)-len(replaced) >= maxActive {
		return diagnosis.Silence{}, fmt.Errorf("%d silences are in effect, which is the limit: end one with --end", maxActive)
	}
	if len(b.entries) >= maxEntries {
		return diagnosis.Silence{}, errTooManyEnded
	}
	b.endAndShare(replaced)
	e := &entry{terms: t, expires: now.Add(duration), isShared: true}
	b.entries[rand.Text()[:idLength]] = e
	b.isUnsaved = true
	b.renewFacts()
	return e.silence(now), nil
}

var errTooManyEnded = errors.New("too many silences were ended or replaced early, and each counts until its original end: try again later")

// end ends the silences of what: those of one node, or all if node is empty. It returns them.
func (b *Book) end(what, node string) (ended []diagnosis.Silence) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	found := b.findActive(func(t terms) bool { return t.What == what && t.Node == cmp.Or(node, t.Node) }, now)
	for _, e := range found {
		ended = append(ended, e.silence(now))
	}
	b.endAndShare(found)
	return ended
}

// The following methods need b.mu.

func (b *Book) endAndShare(entries []*entry) {
	for _, e := range entries {
		e.end()
		e.isShared = true
		b.isUnsaved = true
		b.renewFacts()
	}
}

func (b *Book) findActive(matches func(terms) bool, now time.Time) []*entry {
	return slices.DeleteFunc(slices.Collect(maps.Values(b.entries)), func(e *entry) bool { return !e.isActive(now) || !matches(e.terms) })
}

func (b *Book) countActive(now time.Time) int {
	return len(b.findActive(func(terms) bool { return true }, now))
}

func (b *Book) renewFacts() {
	b.factsAt = time.Time{}
	wake.Up(b.changed)
}
