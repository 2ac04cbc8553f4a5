package history

import (
	"database/sql"
	"maps"
	"slices"
	"time"
)

// correctionTime is for how long after its end this process may write an event again.
const correctionTime = 3 * time.Hour

// correction is what fetched events have changed of an own one. The recorder does not know of it, and goes on to write
// the event as it has seen it. After a restart it reads the corrected one.
type correction struct {
	stored  *Event    // what the file has; nil if a fetched event has replaced it
	cut     time.Time // from when on the recorder is right
	isSplit bool      // see row
	end     time.Time // as the recorder has written it last
	// restSince is set if the event had ended before the cut, and the recorder has not ended it. If it ends no later
	// than this, the recorder has only been slow to notice.
	restSince time.Time
}

// remember takes corrections by the keys that their events had in the file.
func (f *eventFile) remember(corrections map[int64]*correction) {
	recorderKeys := map[int64]int64{} // by the key in the file
	for key, c := range f.corrections {
		if c.stored != nil {
			recorderKeys[c.stored.From.UnixMicro()] = key
		}
	}
	if f.corrections == nil {
		f.corrections = map[int64]*correction{}
	}
	for key, c := range corrections {
		if recorderKey, wasCorrected := recorderKeys[key]; wasCorrected {
			key = recorderKey
			c.isSplit = c.isSplit || f.corrections[key].isSplit
			c.cut = latest(c.cut, f.corrections[key].cut)
		}
		f.corrections[key] = c
	}
	maps.DeleteFunc(f.corrections, func(_ int64, c *correction) bool { return !c.end.IsZero() && time.Since(c.end) > correctionTime })
}

// insertOwn stores an event of the recorder, with what has been fetched about it.
func (f *eventFile) insertOwn(tx *sql.Tx, e Event) error {
	c := f.corrections[e.From.UnixMicro()]
	if c == nil || e.Kind == Change || e.Kind == Missing {
		return insertEvent(tx, e)
	}
	c.end = e.To
	if c.isSplit {
		e.Incident += splitSuffix
	}
	wasOver := !c.restSince.IsZero() && !e.outlasts(latest(c.restSince, c.cut.Add(noticeTime))) && !e.hasStayAfter(c.cut)
	switch {
	case c.stored != nil && wasOver:
		return deleteRow(tx, c.stored.From.UnixMicro())
	case c.stored != nil:
		return insertEvent(tx, c.apply(e))
	case !e.End().IsZero() && !e.hasStayAfter(c.cut):
		return nil
	}
	e.beginAt(c.cut)
	if err := insertNew(tx, &e); err != nil {
		return err
	}
	c.stored = &e
	c.restSince = time.Now()
	return nil
}

// apply returns an event of the recorder with the stored one for the time before the cut.
func (c *correction) apply(e Event) Event {
	e.From = c.stored.From
	e.Since = c.stored.Since
	e.takeSpans(c.stored, Range{To: c.cut})
	stays := replace(periodsOfStays(e.Stays), periodsOfStays(c.stored.Stays), Range{To: c.cut})
	wasOver := func(p period) bool { return p.From.Equal(c.cut) && p.To.Sub(c.cut) <= noticeTime }
	e.Stays = toStays(slices.DeleteFunc(stays, wasOver))
	e.addFindings(c.stored)
	if !e.isOngoing() {
		e.endAt(latest(e.To, latest(e.From, c.stored.To)))
	}
	e.fitToStays()
	return e
}
