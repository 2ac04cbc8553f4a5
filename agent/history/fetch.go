package history

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/go-kit/log/level"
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

// needKind says why events are fetched.
type needKind int

const (
	ofGap     needKind = iota // the agent did not run
	ofSilence                 // no data arrived from some nodes
	ofEnds                    // fetched events have no end yet
	unread                    // the file has yet to be searched for the other kinds
)

// need is a time of which this node lacks events.
type need struct {
	Range
	kind     needKind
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
				f.needs = append(f.needs, &need{kind: unread, due: time.Now().Add(2 * catchUpTime)})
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
		f.needs = append(f.needs, &need{Range: withCatchUp, kind: ofGap, missing: []Range{withCatchUp}, due: now})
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
		f.needs = append(f.needs, &need{Range: r, kind: ofSilence, due: time.Now().Add(2*catchUpTime + stagger), expires: r.To.Add(maxWait)})
	}
	n := f.needs[i]
	n.From = earlier(n.From, r.From)
	n.To = latest(n.To, r.To)
	n.due = latest(n.due, n.To.Add(catchUpTime))
	n.toAsk = sortedSet(slices.Concat(n.toAsk, nodes))
}

// followUpLater has the ends of fetched events asked for.
func (f *fetcher) followUpLater() {
	if !slices.ContainsFunc(f.needs, func(n *need) bool { return n.kind == ofEnds }) {
		f.needs = append(f.needs, &need{kind: ofEnds, due: time.Now().Add(2 * catchUpTime), attempts: quickAttempts})
	}
}
