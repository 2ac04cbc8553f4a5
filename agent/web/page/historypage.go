package page

import (
	"fmt"
	"net/url"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// historyPage shows what was wrong in a time. Its address has both ends of that time, so a link shows
// the same to everybody.
type historyPage struct {
	timeRange
	Node  string // shows what was wrong on this node; empty: on all
	Check string // shows what this check found; empty: all checks

	Causes    []pastCause
	Others    []history.Problem // those at times without a cause
	Changes   []history.Event   // of the nodes
	Gaps      []timeRange       // of which no record is known
	Omissions []string          // which events are missing for other reasons

	UnknownChanges []string // which changes the nodes cannot see

	now       time.Time
	month     pastEvents  // the last 30 days of the same node and check
	monthGaps []timeRange // when nothing was recorded in these days
}

// newHistoryPage selects from events what belongs on the page.
func newHistoryPage(r timeRange, node, check string, events pastEvents, now time.Time) *historyPage {
	h := &historyPage{timeRange: r, Node: node, Check: check, now: now}
	h.month = events.selectAbout(node, check)
	h.show(h.month.selectDuring(r))
	h.monthGaps = events.gaps(r, now)
	for _, gap := range h.monthGaps {
		if gap.overlaps(r) {
			h.Gaps = append(h.Gaps, gap)
		}
	}
	return h
}

// show sets the rows of the page.
func (h *historyPage) show(events pastEvents) {
	h.Causes, h.Others = events.rows()
	h.UnknownChanges, h.Omissions = events.omissions()
	h.Changes = history.Changes(events)
}

// NewestChanges are the changes that the page lists.
func (h *historyPage) NewestChanges() []history.Event {
	const most = 100
	return h.Changes[max(0, len(h.Changes)-most):]
}

// Headline says what happened in one line.
func (h *historyPage) Headline() string {
	switch {
	case len(h.Causes) == 1:
		return h.Causes[0].Headline()
	case len(h.Causes) > 1:
		return text.Plural(len(h.Causes), "cause") + " in " + text.Duration(h.To.Sub(h.From))
	case len(h.Others) == 1:
		return h.Others[0].Headline()
	case len(h.Others) > 1:
		return text.Plural(len(h.Others), "problem") + " without a known cause"
	case len(h.Omissions) > 0:
		return "The history is incomplete"
	case len(h.Gaps) > 0:
		return "Nothing is recorded as wrong"
	}
	return "Nothing was wrong"
}

// HeadlineTime is the time that the headline is about: that of the problem which it names, or else the chosen one.
func (h *historyPage) HeadlineTime() string {
	var p *history.Problem
	switch {
	case len(h.Causes) == 1:
		p = &h.Causes[0].Problem
	case len(h.Causes) == 0 && len(h.Others) == 1:
		p = &h.Others[0]
	default:
		return h.Describe() + " UTC, " + h.Length()
	}
	when := timeRange{From: p.Start(), To: p.End()}.Describe() + " UTC"
	if p.End().IsZero() {
		when = "since " + p.Start().UTC().Format("Jan 2 15:04") + " UTC"
	} else if p.MayHaveLasted() {
		when += " or later"
	}
	when += ", " + text.Duration(lasted(p, h.now))
	if p.Times > 1 {
		when += fmt.Sprintf(" (%d×)", p.Times)
	}
	return when
}

// Worst is the worst status in the time.
func (h *historyPage) Worst() health.Status {
	worst := health.OK
	if len(h.Omissions)+len(h.Gaps) > 0 {
		worst = health.Unknown
	}
	for i := range h.Causes {
		worst = health.Worse(worst, h.Causes[i].Status)
	}
	for i := range h.Others {
		worst = health.Worse(worst, h.Others[i].Status)
	}
	return worst
}

// Checks are the checks that can be selected.
func (h *historyPage) Checks() []string {
	checks := slices.Concat(checkGroups...)
	if h.Check != "" && !slices.Contains(checks, h.Check) {
		checks = append(checks, h.Check)
	}
	slices.Sort(checks)
	return checks
}

// Link is the address of another time, with the same node and check.
func (h *historyPage) Link(r timeRange) string { return historyLink(r, h.Node, h.Check) }

// LinkToThis is the address of the page. It has both ends of the time, so that it can be shared.
func (h *historyPage) LinkToThis() string { return h.Link(h.timeRange) }

// FromField and ToField are the time as the fields of the page have it.
func (h *historyPage) FromField() string { return history.FormatTime(h.From) }

// ToField is described at FromField.
func (h *historyPage) ToField() string { return history.FormatTime(h.To) }

func historyLink(r timeRange, node, check string) string {
	parameters := url.Values{"from": {history.FormatTime(r.From)}, "to": {history.FormatTime(r.To)}}
	if node != "" {
		parameters.Set("node", node)
	}
	if check != "" {
		parameters.Set("check", check)
	}
	return "history?" + parameters.Encode()
}

// pastRow is how the page shows a problem.
type pastRow struct {
	*history.Problem
	Where  string
	When   string
	Lasted string // without the time between its occurrences
	Bars   []bar
	Link   string // the address of its time, with some time before and after it
	OfNode string // the address of the same time for its node; empty: it was on several
}

// Row returns how the page shows a problem.
func (h *historyPage) Row(p *history.Problem) pastRow {
	row := pastRow{
		Problem: p,
		When:    h.when(p),
		Lasted:  text.Duration(lasted(p, h.now)),
		Bars:    barsOn(h.timeRange, p.Spans, h.Clock),
		Link:    h.Link(around(p, h.now)),
	}
	if len(p.Nodes) == 1 {
		row.Where = p.Nodes[0]
	} else if len(p.Nodes) > 1 {
		row.Where = text.Plural(p.NodeCount(), "node")
	}
	if len(p.Nodes) == 1 && h.Node == "" {
		row.OfNode = historyLink(h.timeRange, p.Nodes[0], h.Check)
	}
	return row
}

// reportLink leads to the report of an incident.
type reportLink struct{ Began, Link string }

// maxReportLinks is how many reports a row has. A shorter time shows earlier ones.
const maxReportLinks = 10

// Reports returns a link for each of the last times that the problem of a row began.
func (h *historyPage) Reports(p *history.Problem) (links []reportLink) {
	add := func(began time.Time) {
		links = append(links, reportLink{Began: h.Clock(began), Link: report.Choice{At: began, Cause: p.ID}.Link()})
	}
	add(p.Start())
	for i := 1; i < len(p.Spans) && p.Times > 1; i++ {
		if ended := p.Spans[i-1].To; !ended.IsZero() && p.Spans[i].From.After(ended) {
			add(p.Spans[i].From)
		}
	}
	return links[max(0, len(links)-maxReportLinks):]
}

// when is the time of a problem in words. In a long time, its beginning is enough.
func (h *historyPage) when(p *history.Problem) string {
	began := h.Clock(p.Start())
	switch {
	case h.isLong():
		return began
	case p.End().IsZero():
		return began + " to now"
	case p.MayHaveLasted():
		return began + " to " + h.Clock(p.End()) + " or later"
	}
	return began + " to " + h.Clock(p.End())
}
