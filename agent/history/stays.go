package history

import (
	"slices"
	"time"
)

// noticeTime is how long this node may take, after the cut, to notice that something is over.
const noticeTime = time.Minute

func (p period) overlaps(other period) bool {
	return p.node == other.node && p.From.Before(other.To) && other.From.Before(p.To)
}

// correctStays compares the stays that both nodes have, and reports whether it has changed one. A node that does not
// see a problem learns of its beginning and its end too late, so the earlier times count. An end does not count
// if its node was silent then. If a stay has ended and this node still has it, it has come back by the cut.
func (e *Event) correctStays(fetched *Event, s *scope, blind []period) (isChanged bool) {
	cut := s.cut
	stays := periodsOfStays(e.Stays)
	for _, other := range periodsOfStays(fetched.Stays) {
		isEndSeen := !slices.ContainsFunc(blind, period{Range: Range{From: other.To, To: other.To}, node: other.node}.overlaps)
		isFirst := true
		for i := range stays {
			own := stays[i]
			if !own.overlaps(other) {
				continue
			}
			if isFirst && own.From.Sub(other.From) > slack {
				stays[i].From = other.From
			}
			isFirst = false
			hasEndedUnseen := other.To.After(s.from.Add(-noticeTime/2)) && other.To.Before(cut)
			isLate := isEndSeen && hasEndedUnseen && own.To.Sub(other.To) > slack && !fetched.Vanished
			hasVanished := e.Vanished && own.To.Equal(e.To)
			endedWithSilence := s.kind == ofSilence && own.To.Sub(cut.Add(-catchUpTime)).Abs() <= slack
			isOwnEndUnsure := hasVanished || endedWithSilence
			isEarly := isEndSeen && isOwnEndUnsure && other.To.Sub(own.To) > slack
			if isLate || isEarly {
				stays[i].To = other.To
			}
			if isLate && own.To.After(cut.Add(noticeTime)) {
				stays = append(stays, period{Range: Range{From: cut, To: own.To}, node: own.node})
			}
			isChanged = isChanged || stays[i] != own
		}
	}
	e.Stays = toStays(stays)
	return isChanged
}

// dropStaysOf removes the stays that another event has. Two nodes may divide the same stays differently among events.
func (e *Event) dropStaysOf(other *Event) {
	known := periodsOfStays(other.Stays)
	e.Stays = toStays(slices.DeleteFunc(periodsOfStays(e.Stays), func(p period) bool { return slices.ContainsFunc(known, p.overlaps) }))
}

func (e *Event) addStays(stays []period) {
	e.Stays = toStays(joinPeriods(append(periodsOfStays(e.Stays), stays...)))
}

// lastsAcross reports whether a stay begins before t and ends after it.
func (e *Event) lastsAcross(t time.Time) bool {
	return slices.ContainsFunc(periodsOfStays(e.Stays), func(p period) bool { return p.From.Before(t) && p.To.After(t) })
}

// hasStayAfter reports whether a stay begins after t.
func (e *Event) hasStayAfter(t time.Time) bool {
	return slices.ContainsFunc(e.Stays, func(s Stay) bool { return s.From.After(t) })
}

// fitToStays makes an event begin no later than its first stay, and end with its last one. An own event that goes on is
// only ended by the recorder.
func (e *Event) fitToStays() {
	if len(e.Stays) == 0 || len(e.Stays) == MaxNodes {
		return
	}
	extent := extentOf(periodsOfStays(e.Stays))
	if e.Start().Sub(extent.From) > slack {
		e.Since = extent.From
	}
	isRecorded := e.RecordedBy == "" && e.isOngoing()
	switch {
	case isRecorded:
	case extent.To.Before(forever):
		e.endAt(extent.To)
	case !e.isOngoing():
		e.endAt(e.To)
	}
}

func extentOf(periods []period) (extent Range) {
	for _, p := range periods {
		extent = Range{From: earlier(extent.From, p.From), To: latest(extent.To, p.To)}
	}
	return extent
}
