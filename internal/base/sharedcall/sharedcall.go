// Package sharedcall makes one call for many callers, so that the load on the server does not depend on their number.
package sharedcall

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"
)

// Limits say how often a call is made for one key.
type Limits struct {
	// MaxAge is how long before a caller its call may have begun. With zero, no caller gets the answer to an earlier call.
	MaxAge time.Duration
	// MinInterval is how long a call waits after the beginning of the one before.
	MinInterval time.Duration
	// MaxKeys is how many answers are kept. The least recently wanted one is dropped.
	MaxKeys int
}

// Calls makes one call at a time for each key, and keeps its answer. It is safe for concurrent use.
type Calls[T any] struct {
	limits Limits

	mu    sync.Mutex // guards byKey, and wanted of each call
	byKey map[string]*call[T]
}

// call is the last call for a key.
type call[T any] struct {
	wanted time.Time // when a caller last came

	turn   chan struct{} // has an element while a caller uses what follows
	began  time.Time
	answer T
	err    error
}

// keepFor is how long an unused answer stays in memory. It is longer than any call, and than the limits.
const keepFor = time.Minute

// New returns Calls without answers.
func New[T any](limits Limits) *Calls[T] {
	return &Calls[T]{limits: limits, byKey: map[string]*call[T]{}}
}

// Get returns the answer of a call for the key that is new enough, or calls ask. Others wait for ask, too, so its
// context does not end with that of the caller: it must limit its own time.
func (s *Calls[T]) Get(ctx context.Context, key string, ask func(context.Context) (T, error)) (none T, _ error) {
	oldest := time.Now().Add(-s.limits.MaxAge)
	c := s.callFor(key)
	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
	case <-ctx.Done():
		return none, ctx.Err()
	}
	if !c.began.After(oldest) {
		time.Sleep(time.Until(c.began.Add(s.limits.MinInterval)))
		c.began = time.Now()
		c.answer, c.err = ask(context.WithoutCancel(ctx))
	}
	return c.answer, c.err
}

func (s *Calls[T]) callFor(key string) *call[T] {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.byKey, func(_ string, c *call[T]) bool { return time.Since(c.wanted) > keepFor })
	if s.byKey[key] == nil {
		if len(s.byKey) >= s.limits.MaxKeys {
			byUse := func(a, b string) int { return s.byKey[a].wanted.Compare(s.byKey[b].wanted) }
			delete(s.byKey, slices.MinFunc(slices.Collect(maps.Keys(s.byKey)), byUse))
		}
		s.byKey[key] = &call[T]{turn: make(chan struct{}, 1)}
	}
	s.byKey[key].wanted = time.Now()
	return s.byKey[key]
}
