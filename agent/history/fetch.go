package history

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/go-kit/log/level"

	"github.com/grapevine-mesh/grapevine/internal/base/wake"
)

const (
	// catchUpTime is how long this node may need to get all results, after its start or when a node is back. It also
	// fetches that time, and waits as long again, so that both nodes have stored it.
	catchUpTime = 10 * time.Second
	// staggerPerNode spreads the requests of all nodes after a partition.
	staggerPerNode = 50 * time.Millisecond
	// piecePause is the time between two requests.
	piecePause = 100 * time.Millisecond
	// fetchTimeout is how long another node may take for one piece.
	fetchTimeout = 30 * time.Second
	// The first nodes are asked for a time at once, further ones after pauses that double. Then it stays a gap.
	quickAttempts = 3
	maxAttempts   = 16
	maxFetchPause = time.Hour
	// maxWait is how long nodes that were silent are waited for, and events without an end are asked about.
	maxWait = 24 * time.Hour
	// followUpInterval is the longest pause between requests for the end of fetched events.
	followUpInterval = 10 * time.Minute
	// recentSilence is for how long it is assumed that what happened during a silence has not been fetched yet.
	recentSilence = 15 * time.Minute
	// maxNeeds is how many times are waiting to be fetched. The oldest are dropped.
	maxNeeds = 100
)

// need is a time of which this node lacks events.
type need struct {
	Range
	scope
	missing  []Range  // of a gap: the parts that no node has supplied yet
	toAsk    []string // of a silence: the nodes whose events no node has supplied yet
	due      time.Time
	attempts int
	expires  time.Time // of a silence: if none of its nodes is back by then
}

// fetcher gets from other nodes what this one has not seen: the times at which its agent did not run, what happened
// on nodes that were silent, and the end of fetched events. While it lacks nothing, it does nothing.
type fetcher struct {
	history *History
	news    chan []Event // new runs, and silences that have ended

	needs      []*need
	aloneSince time.Time // of a run that has not reached another node yet
	started    time.Time // the beginning of the present run
}

func (h *History) startFetcher(ctx context.Context, running *sync.WaitGroup) *fetcher {
	f := &fetcher{history: h}
	if h.cfg.Fetch != nil && h.cfg.File != "" {
		f.news = make(chan []Event, maxNeeds)
		running.Go(func() { f.run(ctx) })
	}
	return f
}

// note takes events that are being stored. It does not block.
func (f *fetcher) note(events []Event) {
	var news []Event
	for i := range events {
		if e := &events[i]; e.isRun() || e.isEndedSilence() {
			news = append(news, *e)
		}
	}
	if len(news) > 0 {
		select {
		case f.news <- news:
		default:
		}
	}
}

func (e *Event) isEndedSilence() bool { return e.Kind == Silent && !e.isOngoing() }

func (f *fetcher) run(ctx context.Context) {
	for {
		var isDue <-chan time.Time
		next := f.next()
		if next != nil {
			isDue = time.After(time.Until(next.due))
		}
		select {
		case <-ctx.Done():
			return
		case news := <-f.news:
			f.addSilences(news)
			if current := f.history.run.current.Load(); current != nil && !current.From.Equal(f.started) {
				f.started = current.From
				f.needs = append(f.needs, &need{scope: scope{kind: unread}, due: time.Now().Add(2 * catchUpTime)})
			}
		case <-isDue:
			f.attempt(ctx, next)
		}
	}
}

// next returns the need that is due first, or nil.
func (f *fetcher) next() *need {
	f.needs = f.needs[max(0, len(f.needs)-maxNeeds):]
	if len(f.needs) == 0 {
		return nil
	}
	return slices.MinFunc(f.needs, func(a, b *need) int { return a.due.Compare(b.due) })
}

// attempt asks one node, and schedules the next attempt if something is left.
func (f *fetcher) attempt(ctx context.Context, n *need) {
	peers := f.peers(n)
	if len(peers) == 0 {
		f.postpone(n)
		return
	}
	if !f.aloneSince.IsZero() {
		f.addSilence(Range{From: f.aloneSince, To: time.Now()}, f.peers(&need{}))
		f.aloneSince = time.Time{}
	}
	peer := peers[n.attempts%len(peers)]
	var isDone bool
	var err error
	longestPause := maxFetchPause
	switch n.kind {
	case unread:
		err = f.readNeeds(ctx)
		isDone = err == nil
	case ofGap:
		isDone, err = f.fetchGap(ctx, n, peer)
	case ofSilence:
		isDone, err = f.fetchSilence(ctx, n, peer)
	case ofEnds:
		isDone, err = f.fetchEnds(ctx, peer)
		longestPause = followUpInterval
	}
	if err != nil {
		level.Debug(f.history.cfg.Logger).Log("msg", "fetching the history failed", "from", peer, "err", err)
	}
	n.attempts++
	pause := piecePause
	if n.attempts >= quickAttempts || n.kind == ofEnds {
		pause = min(longestPause, slack<<min(max(0, n.attempts-quickAttempts), maxAttempts))
	}
	n.due = time.Now().Add(pause)
	isHopeless := n.attempts >= maxAttempts && n.kind != ofEnds
	if isDone || isHopeless {
		f.remove(n)
	}
}

func (f *fetcher) remove(n *need) {
	f.needs = slices.DeleteFunc(f.needs, func(other *need) bool { return other == n })
}

// postpone waits for a node that can be asked. What happens on it until then is lacking, too.
func (f *fetcher) postpone(n *need) {
	now := time.Now()
	n.due = now.Add(2 * catchUpTime)
	switch {
	case n.kind == unread:
		f.aloneSince = f.started
	case n.kind == ofSilence && now.After(n.expires):
		f.remove(n)
	case n.kind == ofSilence:
		n.To = n.due
		n.nodes = slices.Clone(n.toAsk) // this node sees the others
	}
}

// peers returns the nodes that can be asked. Each node has another order, so that they share the work.
func (f *fetcher) peers(n *need) (names []string) {
	view := f.history.cfg.View()
	for i := range view.Nodes {
		node := &view.Nodes[i]
		mayKnow := n.kind != ofSilence || slices.Contains(n.toAsk, node.Name)
		if node.Up && node.Name != view.Self && mayKnow {
			names = append(names, node.Name)
		}
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Compare(hashOf(view.Self, a), hashOf(view.Self, b)) })
	return names
}

// readNeeds finds in the file what is lacking at the beginning of a run.
func (f *fetcher) readNeeds(ctx context.Context) error {
	now := time.Now()
	events, err := readEvents(ctx, f.history.cfg.File, `event ->> 'kind' IN ('running', 'missing') OR ended >= ? AND event ->> 'kind' = 'silent'`,
		f.started.Add(-recentSilence).UnixMicro())
	if err != nil {
		return err
	}
	hasNoRoom := func(e *Event) bool { return e.Kind == Missing && e.Text == fileTooLarge }
	known := slices.Concat(timesOf(events, (*Event).isRun), timesOf(events, hasNoRoom))
	f.needs = slices.DeleteFunc(f.needs, func(n *need) bool { return n.kind == ofGap })
	for _, r := range without([]Range{{From: now.Add(-Retention), To: f.started}}, known...) {
		withCatchUp := Range{From: r.From, To: r.To.Add(catchUpTime)}
		f.needs = append(f.needs, &need{Range: withCatchUp, scope: scope{kind: ofGap}, missing: []Range{withCatchUp}, due: now})
	}
	f.addSilences(events)
	f.followUpLater()
	return nil
}

// addSilences adds needs for the silences among events that have ended lately.
func (f *fetcher) addSilences(events []Event) {
	for i := range events {
		if e := &events[i]; e.isEndedSilence() && time.Since(e.To) < recentSilence {
			f.addSilence(Range{From: e.Start(), To: e.To}, e.Nodes)
		}
	}
}

// addSilence makes one need for all nodes that were silent at about the same time: one of them may know about all.
func (f *fetcher) addSilence(r Range, nodes []string) {
	r.To = r.To.Add(catchUpTime)
	i := slices.IndexFunc(f.needs, func(n *need) bool {
		return n.kind == ofSilence && n.attempts == 0 && n.From.Sub(r.From).Abs() < time.Minute && n.To.Sub(r.To).Abs() < time.Minute
	})
	if i < 0 {
		view := f.history.cfg.View()
		stagger := staggerPerNode * time.Duration(hashOf(view.Self, "")%uint64(len(view.Nodes)+1))
		i = len(f.needs)
		f.needs = append(f.needs, &need{Range: r, scope: scope{kind: ofSilence}, due: time.Now().Add(2*catchUpTime + stagger), expires: r.To.Add(maxWait)})
	}
	n := f.needs[i]
	n.From = earlier(n.From, r.From)
	n.To = latest(n.To, r.To)
	n.due = latest(n.due, n.To.Add(catchUpTime))
	n.nodes = sortedSet(slices.Concat(n.nodes, nodes))
	n.toAsk = slices.Clone(n.nodes)
}

// followUpLater has the ends of fetched events asked for soon.
func (f *fetcher) followUpLater() {
	f.needs = slices.DeleteFunc(f.needs, func(n *need) bool { return n.kind == ofEnds })
	f.needs = append(f.needs, &need{scope: scope{kind: ofEnds}, due: time.Now().Add(2 * catchUpTime), attempts: quickAttempts})
}

// fetchGap asks for the parts of a gap that are still missing.
func (f *fetcher) fetchGap(ctx context.Context, n *need, peer string) (isDone bool, err error) {
	n.from = n.From
	n.cut = n.To
	for _, r := range n.missing {
		r.From = r.From.Add(-noticeTime) // this node may not have noticed what had just ended
		err := f.fetch(ctx, peer, r, n.scope, func(events []Event) {
			n.missing = without(n.missing, timesOf(events, (*Event).isRun)...)
			f.addSilences(events) // the other node may not have fetched them yet
		})
		if err != nil {
			return false, err
		}
	}
	return len(n.missing) == 0, nil
}

// fetchSilence asks a node that was silent. It also knows about the others, unless they were silent for it, too.
func (f *fetcher) fetchSilence(ctx context.Context, n *need, peer string) (isDone bool, err error) {
	n.from = n.From
	n.cut = n.To
	unrecorded := []Range{n.Range}
	unheard := map[string]bool{}
	err = f.fetch(ctx, peer, Range{From: n.From.Add(-noticeTime), To: n.To}, n.scope, func(events []Event) {
		unrecorded = without(unrecorded, timesOf(events, (*Event).isRun)...)
		for i := range events {
			if e := &events[i]; e.Kind == Silent && len(e.Nodes) == 1 {
				unheard[e.Nodes[0]] = true
			}
		}
	})
	if err != nil {
		return false, err
	}
	n.toAsk = slices.DeleteFunc(n.toAsk, func(node string) bool {
		wasHeard := len(unrecorded) == 0 && !unheard[node]
		return node == peer || wasHeard
	})
	return len(n.toAsk) == 0, nil
}

// fetchEnds asks what has become of fetched events that went on, and that this node does not see itself.
func (f *fetcher) fetchEnds(ctx context.Context, peer string) (isDone bool, err error) {
	open, err := readEvents(ctx, f.history.cfg.File, `ended >= ? AND event ->> 'recorded_by' IS NOT NULL AND event ->> 'to' IS NULL`,
		time.Now().Add(-maxWait).UnixMicro())
	if err != nil {
		return false, err
	}
	for i := range open { // the end may be a little earlier, because it is only stored when it is certain
		open[i].From = open[i].LastKnown.Add(-time.Minute)
		open[i].To = open[i].LastKnown
	}
	times := timesOf(open, func(*Event) bool { return true })
	for _, r := range times[max(0, len(times)-quickAttempts):] {
		if err := f.fetch(ctx, peer, r, scope{kind: ofEnds, from: r.From, cut: r.To}, f.addSilences); err != nil {
			return false, err
		}
	}
	return len(open) == 0, nil
}

// fetch stores what a node knows of a time, the oldest piece first. It calls stored with the events of each.
func (f *fetcher) fetch(ctx context.Context, peer string, r Range, s scope, stored func([]Event)) error {
	whole := r
	for r.From.Before(r.To) && wake.Sleep(ctx, piecePause) {
		asked := time.Now()
		requestCtx, cancel := context.WithTimeout(ctx, fetchTimeout)
		piece, err := f.history.cfg.Fetch(requestCtx, peer, Request{Range: r, Now: asked})
		cancel()
		if err != nil {
			return err
		}
		events := piece.adopt(peer, asked, time.Now())
		covered := Range{From: r.From, To: r.From.Add(min(max(piece.Length, slack), r.To.Sub(r.From)))}
		if err := f.history.storeFetched(ctx, &fetched{events: events, during: covered, whole: whole, scope: s}); err != nil {
			return err
		}
		stored(events)
		if s.kind != ofEnds && slices.ContainsFunc(events, func(e Event) bool { return e.isOngoing() }) {
			f.followUpLater()
		}
		r.From = covered.To
	}
	return ctx.Err()
}
