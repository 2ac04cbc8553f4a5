package web

import (
	"cmp"
	"context"
	"fmt"
	"hash/maphash"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/go-kit/log/level"

	"github.com/grapevine-mesh/grapevine/agent/web/page"
	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
)

const (
	// updateInterval is how often open pages get what has changed.
	updateInterval = 5 * time.Second
	// maxOpenPages is how many pages can be open at once.
	maxOpenPages = 200
	// maxKeptUpdates is how many bytes of updates are kept for further pages, besides the last update.
	maxKeptUpdates = 4 << 20
)

// openPages renders the parts of the page for all open pages: once each interval,
// and not at all while no page is open.
type openPages struct {
	slots chan struct{} // has an element for each open page

	mu      sync.Mutex // guards what follows
	since   time.Time  // no update is older
	updates map[page.Request]*pageUpdate
	size    int // of updates, in bytes
}

// pageUpdate is all parts of a page as events.
type pageUpdate struct {
	messages []string // in the order of page.Parts
	memory   resource
}

// events keeps an open page up to date until it is closed.
func (s *server) events(w http.ResponseWriter, r *http.Request) {
	select {
	case s.openPages.slots <- struct{}{}:
		defer func() { <-s.openPages.slots }()
	default:
		http.Error(w, fmt.Sprintf("%d status pages of this node are open: use another node, or close some", maxOpenPages), http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Accel-Buffering", "no") // otherwise nginx collects several updates
	client := http.NewResponseController(w)
	_ = client.SetReadDeadline(time.Time{}) // that of the server would end the stream
	asked := readPageRequest(r)
	if page.View(r.URL.Query().Get("view")) == page.NetworkView {
		asked = readNetworkRequest(r)
	}
	asked.Filter = "" // the browser applies it
	sent := map[int]uint64{}
	next := time.Now()
	for {
		select {
		case <-r.Context().Done():
			return
		case <-s.Stopping:
			return
		case <-time.After(time.Until(next)):
		}
		s.askOthers(r.Context(), asked)
		if !s.sendUpdate(w, r, asked, next, sent) {
			return
		}
		next = time.Now().Truncate(updateInterval).Add(updateInterval) // the same time for all pages
	}
}

var messageSeed = maphash.MakeSeed()

// sendUpdate sends the parts that have changed, and reports whether that has succeeded. sent has the hashes of
// the parts that the page has.
func (s *server) sendUpdate(w http.ResponseWriter, r *http.Request, asked page.Request, interval time.Time, sent map[int]uint64) bool {
	version := s.Diagnosis.Status().Version
	update, err := s.renderUpdate(r.Context(), asked, interval)
	if r.Context().Err() != nil {
		return false
	}
	if err != nil {
		level.Error(s.Logger).Log("msg", "Rendering the status page", "err", err)
		return false
	}
	client := http.NewResponseController(w)
	_ = client.SetWriteDeadline(time.Now().Add(writeTimeout))
	defer s.heldMemory.share(hostaddr.Host(r.RemoteAddr), &update.memory, interrupter(w))()
	for i, message := range update.messages {
		if hash := maphash.String(messageSeed, message); hash != sent[i] {
			_, _ = io.WriteString(w, message) // Flush returns the error
			sent[i] = hash
		}
	}
	fmt.Fprintf(w, "event: still\ndata: %s\n\n", version)
	return client.Flush() == nil
}

// renderUpdate renders a page once for each interval.
func (s *server) renderUpdate(ctx context.Context, asked page.Request, interval time.Time) (*pageUpdate, error) {
	pages := &s.openPages
	pages.mu.Lock()
	defer pages.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	isNewInterval := interval.After(pages.since)
	if update := pages.updates[asked]; update != nil && !isNewInterval {
		return update, nil
	}
	if isNewInterval || pages.size > maxKeptUpdates {
		pages.since = time.Now()
		pages.updates = map[page.Request]*pageUpdate{}
		pages.size = 0
	}
	parts, err := page.Parts(asked, s.pageInput(ctx, asked))
	if err := cmp.Or(err, ctx.Err()); err != nil { // other pages must not get what an interruption has left out
		return nil, err
	}
	update := &pageUpdate{}
	for _, part := range parts {
		message := "event: " + part.ID + "\ndata: " + eventLines.Replace(part.HTML) + "\n\n"
		update.messages = append(update.messages, message)
		update.memory.amount += len(message)
	}
	pages.updates[asked] = update
	pages.size += update.memory.amount
	return update, nil
}

// eventLines begins each line of a part with "data: ". A line break in a name or reason
// cannot begin another event.
var eventLines = strings.NewReplacer("\r", " ", "\n", "\ndata: ")
