package history

import (
	"cmp"
	"slices"
	"time"
)

// splitSuffix makes the ID of another incident.
const splitSuffix = "+"

// union joins fetched events with stored ones, so that each problem and each incident is there once. After the cut,
// only this node counts.
type union struct {
	*fetched
	rows  []*row
	byKey map[eventKey][]*row // without the new ones

	blind []period // when nodes were silent for the other node

	links    map[string][]link // by fetched incident
	goesOn   map[string]bool   // the fetched incidents that were not over at the cut
	renamed  map[string]string // stored incidents that are part of another one
	earliest time.Time         // no event of these has ended earlier
}

// link says that a fetched event is the same as a stored one.
type link struct {
	incident string
	isLive   bool // the recorder may still use the ID
	isCause  bool
}

func newUnion(piece *fetched, stored []*row) *union {
	u := &union{
		fetched: piece,
		rows:    stored,
		byKey:   map[eventKey][]*row{},
		links:   map[string][]link{},
		goesOn:  map[string]bool{},
		renamed: map[string]string{},
	}
	for _, r := range stored {
		u.byKey[r.counterpartKey()] = append(u.byKey[r.counterpartKey()], r)
	}
	for i := range piece.events {
		e := &piece.events[i]
		if !e.endedBefore(piece.cut) {
			u.goesOn[e.Incident] = true
		}
		if e.Kind == Silent && len(e.Nodes) == 1 {
			u.blind = append(u.blind, period{Range: Range{From: e.Start(), To: e.End().Add(slack)}, node: e.Nodes[0]})
		}
	}
	for _, e := range piece.events {
		u.add(e, stored)
	}
	for _, r := range u.rows {
		if r.isChanged {
			r.fitToStays()
		}
	}
	u.joinIncidents()
	return u
}

func (u *union) add(e Event, stored []*row) {
	same := slices.DeleteFunc(slices.Clone(u.byKey[e.counterpartKey()]), func(r *row) bool {
		isCauseOnBothSides := u.kind == ofSilence && e.Kind == Cause && r.Kind == Cause
		isSamePlace := isCauseOnBothSides || r.sharesNodeWith(&e)
		return r.isRemoved || !isSamePlace || !r.isSameAs(&e)
	})
	switch {
	case e.isRun():
		u.addRecordedTime(e)
	case e.Kind == Change:
		if len(u.byKey[e.counterpartKey()]) == 0 && u.kind != ofEnds {
			u.rows = append(u.rows, &row{Event: e, isChanged: true})
		}
	case u.kind == ofSilence && e.isAboutSilence(): // each side of a partition has recorded it, as the silence of the other
		for _, r := range stored {
			if r.isAboutSilence() && r.overlaps(&e) {
				u.link(&e, r)
			}
		}
	case u.isWanted(&e, same):
		e.restrictTo(&u.scope)
		u.join(e, same)
	default:
		for _, r := range same {
			u.link(&e, r)
		}
	}
}

func (u *union) addRecordedTime(e Event) {
	if u.kind != ofGap {
		return
	}
	for _, r := range within([]Range{{From: e.From, To: e.To}}, u.whole) {
		e.From = r.From
		e.To = r.To
		u.rows = append(u.rows, &row{Event: e, isChanged: true})
	}
}

// isWanted reports whether the other node knows better about an event.
func (u *union) isWanted(e *Event, same []*row) bool {
	switch u.kind {
	case ofEnds:
		return slices.ContainsFunc(same, func(r *row) bool { return !r.isOwn() && r.isOngoing() })
	case ofSilence:
		return slices.ContainsFunc(e.Nodes, u.has) && e.From.Before(u.cut)
	default:
		return e.From.Before(u.cut) // this node records later ones itself, but may not have stored them yet
	}
}

// join adds a fetched event. same are the stored ones that it overlaps, the oldest first.
func (u *union) join(e Event, same []*row) {
	for _, r := range same {
		u.link(&e, r)
	}
	if i := slices.IndexFunc(same, func(r *row) bool { return r.tellsAllOf(&e) }); i >= 0 {
		same[i].isRest = false
		return
	}
	for _, r := range same {
		r.isChanged = r.correctStays(&e, &u.scope, u.blind) || r.isChanged
	}
	for _, r := range same {
		e.dropStaysOf(&r.Event)
	}
	for _, r := range same {
		isPartlySeen := r.isOwn() && slices.ContainsFunc(r.Nodes, func(node string) bool { return !u.has(node) })
		bothGoOn := r.isOngoing() && e.isOngoing()
		continues := r.outlasts(u.cut) || bothGoOn
		continuesHere := r.isOwn() && continues
		r.isChanged = true
		switch {
		case isPartlySeen:
			r.continueFrom(&e, Range{To: r.Start()})
			return
		case !continuesHere:
			e.absorb(&r.Event)
			r.isRemoved = true
		case e.endedBefore(u.cut) && r.Start().Before(u.cut) && !r.lastsAcross(u.cut):
			u.split(r, &e)
		default:
			r.cut = latest(u.cut, earlier(r.From, e.End()))
			r.continueFrom(&e, Range{From: e.Start(), To: earlier(r.cut, e.End())})
			r.isRest = false
			return
		}
	}
	u.rows = append(u.rows, &row{Event: e, isChanged: true})
}

// split gives the time before the cut to a fetched event: the problem has ended and come back unseen.
func (u *union) split(r *row, e *Event) {
	e.takeBeginning(&r.Event)
	e.addStays(clip(periodsOfStays(r.Stays), Range{To: u.cut}))
	e.addFindings(&r.Event)
	r.beginAt(u.cut)
	r.isRest = true
	r.isRemoved = !r.isOngoing() && !r.To.After(u.cut.Add(noticeTime)) && len(r.Stays) == 0
	if r.Incident != "" && !u.goesOn[e.Incident] {
		r.Incident += splitSuffix
		r.isSplit = true
	}
}

func (u *union) link(e *Event, r *row) {
	if e.Incident != "" && r.Incident != "" {
		isLive := r.isOwn() && !r.endedBefore(u.cut)
		u.links[e.Incident] = append(u.links[e.Incident], link{incident: r.Incident, isLive: isLive, isCause: r.Kind == Cause})
		u.earliest = earlier(u.earliest, r.Start().Add(-time.Hour))
	}
}

// joinIncidents gives each fetched incident the ID that it has here. If it has several, one replaces those that
// are no longer in use.
func (u *union) joinIncidents() {
	ids := map[string]string{}
	live := map[string]bool{}
	for fetchedID, links := range u.links {
		ids[fetchedID] = slices.MaxFunc(links, func(a, b link) int { return cmp.Compare(a.weight(), b.weight()) }).incident
		for _, l := range links {
			live[l.incident] = live[l.incident] || l.isLive
		}
	}
	for fetchedID, links := range u.links {
		for _, l := range links {
			if l.incident != ids[fetchedID] && !live[l.incident] {
				u.renamed[l.incident] = ids[fetchedID]
			}
		}
	}
	for _, r := range u.rows {
		if r.began == 0 {
			r.Incident = cmp.Or(ids[r.Incident], r.Incident)
		}
		r.Incident = cmp.Or(u.renamed[r.Incident], r.Incident)
	}
}

func (l link) weight() (weight int) {
	if l.isLive {
		weight += 2
	}
	if l.isCause {
		weight++
	}
	return weight
}
