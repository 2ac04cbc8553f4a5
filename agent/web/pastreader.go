package web

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
)

const (
	// newestPastAge is how old the events on the page of the history may be.
	newestPastAge = 2 * time.Second
	// usualPastAge is how old they may be on other pages, which only mention them.
	usualPastAge = time.Minute
	// usualPastWait is how long other pages wait. They can do without, and have it when they are shown again.
	usualPastWait = 300 * time.Millisecond
)

// pastReader reads the events of the last 30 days, which several pages show. It reads them once for all, only
// when somebody looks, and keeps them for a minute.
type pastReader struct {
	history History // nil: there is none
	call    blocking.Caller[[]history.Event]

	mu         sync.Mutex // guards what follows
	events     []history.Event
	readAt     time.Time
	timedOutAt time.Time // when a page last waited in vain
}

// read returns events that were read at most maxAge ago. They must not be changed.
func (p *pastReader) read(ctx context.Context, maxAge time.Duration) ([]history.Event, error) {
	if p.history == nil {
		return nil, errNoHistory
	}
	if events, ok := p.recent(maxAge); ok {
		return events, nil
	}
	return p.call.Do(ctx, p.readFile)
}

func (p *pastReader) recent(maxAge time.Duration) ([]history.Event, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.events, !p.readAt.IsZero() && time.Since(p.readAt) < maxAge
}

// readFile may hang. It belongs to no request, because others may wait for it, too.
func (p *pastReader) readFile(step func(string)) (events []history.Event, err error) {
	step("reading the history")
	now := time.Now()
	events, err = p.query(context.Background(), history.Query{From: now.Add(-history.Retention)})
	if err != nil {
		return nil, err
	}
	p.keep(events, now)
	return events, nil
}

// query reads the kinds of events that pages show.
func (p *pastReader) query(ctx context.Context, q history.Query) (events []history.Event, err error) {
	q.Summary = true
	stored, err := p.history.Read(ctx, q)
	if err == nil {
		err = json.Unmarshal(stored, &events)
	}
	return events, err
}

func (p *pastReader) keep(events []history.Event, readAt time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.events = events
	p.readAt = readAt
	time.AfterFunc(usualPastAge, func() { p.forget(readAt) })
}

// forget frees the memory of events that nobody has read again.
func (p *pastReader) forget(readAt time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.readAt.Equal(readAt) {
		p.events = nil
		p.readAt = time.Time{}
	}
}

// recentPast returns the events for pages that only mention them, or nil if that takes long. The page of the history
// says why they cannot be read.
func (s *server) recentPast(ctx context.Context) []history.Event {
	if events, isRead := s.past.recent(usualPastAge); isRead || s.past.isSlow() {
		return events
	}
	ctx, cancel := context.WithTimeout(ctx, usualPastWait)
	defer cancel()
	events, _ := s.past.read(ctx, usualPastAge)
	if ctx.Err() != nil {
		s.past.noteTimeout()
	}
	return events
}

// isSlow reports whether a page has lately waited in vain. Others do not wait then: the disk may hang.
func (p *pastReader) isSlow() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Since(p.timedOutAt) < usualPastAge
}

func (p *pastReader) noteTimeout() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.timedOutAt = time.Now()
}
