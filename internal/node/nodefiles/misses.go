package nodefiles

import (
	"slices"
	"sync"
)

// Misses collects the paths that did not respond. Many methods of Files leave out what they cannot read; Misses tell
// whether "nothing was found" means "nothing is there".
type Misses struct {
	outer *Misses // gets them, too; may be nil

	mu     sync.Mutex
	all    []*HangError
	needed *HangError // the first one on which an answer depends
}

// Track returns Files that add to the Misses.
func (f Files) Track() (Files, *Misses) {
	f.misses = &Misses{outer: f.misses}
	return f, f.misses
}

// Optional returns Files for looks on which no result depends.
func (f Files) Optional() Files {
	f.isOptional = true
	return f
}

func (m *Misses) add(missed *HangError, isNeeded bool) {
	if m == nil {
		return
	}
	m.outer.add(missed, isNeeded)
	m.mu.Lock()
	defer m.mu.Unlock()
	if isNeeded && m.needed == nil {
		m.needed = missed
	}
	isKnown := slices.ContainsFunc(m.all, func(other *HangError) bool { return other.Path == missed.Path })
	if !isKnown && len(m.all) < maxHangs {
		m.all = append(m.all, missed)
	}
}

// All returns each path once, also those on which no answer depends.
func (m *Misses) All() []*HangError {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.all)
}

// Needed returns a path on which an answer depends, or nil.
func (m *Misses) Needed() *HangError {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.needed
}

// Reset forgets all paths.
func (m *Misses) Reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.all = nil
	m.needed = nil
}

// Or returns the path on which an answer depends, or else err. It is for errors which say that something is absent.
func (m *Misses) Or(err error) error {
	if needed := m.Needed(); needed != nil {
		return needed
	}
	return err
}
