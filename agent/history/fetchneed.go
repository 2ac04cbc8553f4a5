package history

import (
	"context"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// fetchGap asks for the parts of a gap that are still missing.
func (f *fetcher) fetchGap(ctx context.Context, n *need, peer string) (isDone bool, err error) {
	for _, r := range n.missing {
		var recorded []Range
		err := f.fetch(ctx, peer, r, func(events []Event) []Event {
			f.addSilences(events) // the other node may not have fetched them yet
			runs := within(timesOf(events, (*Event).isRun), r)
			recorded = append(recorded, runs...)
			events = slices.DeleteFunc(events, func(e Event) bool { return e.isRun() })
			for _, run := range runs {
				e := runEvent(run)
				e.RecordedBy = peer
				events = append(events, e)
			}
			return events
		})
		if err != nil {
			return false, err
		}
		n.missing = without(n.missing, recorded...)
	}
	return len(n.missing) == 0, nil
}

// isAboutSilence reports whether the event only says that nodes were out of reach.
func (e *Event) isAboutSilence() bool {
	return e.Check == Silent || e.ID == string(fault.Split) || e.Fault == string(fault.Split)
}

// fetchSilence asks a node that was silent. It also knows about the others, unless they were silent for it, too.
func (f *fetcher) fetchSilence(ctx context.Context, n *need, peer string) (isDone bool, err error) {
	own, err := Read(ctx, f.history.cfg.File, Query{From: n.From, To: n.To, Summary: true})
	if err != nil {
		return false, err
	}
	unrecorded := []Range{n.Range}
	unheard := map[string]bool{}
	err = f.fetch(ctx, peer, n.Range, func(events []Event) []Event {
		unrecorded = without(unrecorded, timesOf(events, (*Event).isRun)...)
		for i := range events {
			if e := &events[i]; e.Kind == Silent && len(e.Nodes) == 1 {
				unheard[e.Nodes[0]] = true
			}
		}
		return withoutOtherSide(events, own)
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

// withoutOtherSide removes how the other side has recorded a partition: as the silence of this one. What has followed
// from it there joins the own incident.
func withoutOtherSide(events, own []Event) []Event {
	incidents := map[string]string{}
	for _, e := range events {
		isSamePartition := func(o Event) bool { return o.isAboutSilence() && o.known().overlaps(e.known()) }
		if !e.isAboutSilence() || e.Incident == "" {
			continue
		}
		if i := slices.IndexFunc(own, isSamePartition); i >= 0 {
			incidents[e.Incident] = own[i].Incident
		}
	}
	for i := range events {
		if id := incidents[events[i].Incident]; id != "" {
			events[i].Incident = id
		}
	}
	return slices.DeleteFunc(events, func(e Event) bool { return e.isRun() || e.isAboutSilence() })
}

// fetchEnds asks what has become of problems that this node does not see.
func (f *fetcher) fetchEnds(ctx context.Context, peer string) (isDone bool, err error) {
	oldest := time.Now().Add(-maxWait)
	events, err := readJoined(ctx, f.history.cfg.File, `ended >= ?1 AND event ->> 'recorded_by' IS NOT NULL AND event ->> 'to' IS NULL`, oldest.UnixMicro())
	if err != nil {
		return false, err
	}
	var times []Range
	unseen := map[accountKey]bool{}
	for _, e := range events {
		for _, s := range append(e.Stays, *e.whole()) {
			if since := s.Unseen.since(); s.To.IsZero() && since.After(oldest) {
				times = append(times, Range{From: since, To: since.Add(settleTime)})
				unseen[e.accountKey()] = true
			}
		}
	}
	times = joinRanges(times, time.Minute)
	for _, r := range times[max(0, len(times)-quickAttempts):] {
		err := f.fetch(ctx, peer, r, func(events []Event) []Event {
			f.addSilences(events)
			return slices.DeleteFunc(events, func(e Event) bool { return !unseen[e.accountKey()] })
		})
		if err != nil {
			return false, err
		}
	}
	return len(times) == 0, nil
}

// fetch stores what a node knows of a time, the oldest piece first. choose returns those events of a piece that are wanted.
func (f *fetcher) fetch(ctx context.Context, peer string, r Range, choose func([]Event) []Event) error {
	r.From = r.From.Add(-endDelay) // this node may not have recorded what had just ended
	for r.From.Before(r.To) && wake.Sleep(ctx, piecePause) {
		asked := time.Now()
		requestCtx, cancel := context.WithTimeout(ctx, fetchTimeout)
		piece, err := f.history.cfg.Fetch(requestCtx, peer, Request{Range: r, Now: asked})
		cancel()
		if err != nil {
			return err
		}
		events := choose(piece.adopt(peer, asked, time.Now()))
		if err := f.history.storeFetched(ctx, events); err != nil {
			return err
		}
		if slices.ContainsFunc(events, func(e Event) bool { return e.isOngoing() }) {
			f.followUpLater()
		}
		r.From = r.From.Add(max(piece.Length, slack))
	}
	return ctx.Err()
}
