package page

import (
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// What a timeline shows at most. All of it is in the JSON.
const (
	maxTimelineRows = 60
	maxBars         = 60 // of one row
)

// timeline is a table of problems. Below each problem are those that follow from it, and
// beside it are bars that show when it had which status.
type timeline struct {
	timeAxis
	Title  string
	Rows   []timelineRow
	Hidden int // number of rows above maxTimelineRows
}

type timelineRow struct {
	*diagnosis.Group
	When  string
	Bars  []bar
	Below []timelineRow
}

// bar is a time with one status. Positions on the axis are in thousandths.
type bar struct {
	Status health.Status
	X      int
	Width  int
	From   string // the time of day
}

// Timeline returns a table of groups.
func (p *pageData) Timeline(title string, groups []diagnosis.Group) timeline {
	count := 0
	rows := p.timelineRows(groups, &count)
	return timeline{timeAxis: p.axis, Title: title, Rows: rows, Hidden: max(0, count-maxTimelineRows)}
}

// timelineRows returns a row for each group, with its effects below it. It adds all of
// them to count, and leaves out those after the first maxTimelineRows.
func (p *pageData) timelineRows(groups []diagnosis.Group, count *int) []timelineRow {
	var rows []timelineRow
	for i := range groups {
		g := &groups[i]
		*count++
		fits := *count <= maxTimelineRows
		row := timelineRow{
			Group: g,
			When:  p.Clock(g.Since),
			Bars:  p.bars(g),
			Below: p.timelineRows(g.Effects, count),
		}
		if fits {
			rows = append(rows, row)
		}
	}
	return rows
}

func (p *pageData) bars(g *diagnosis.Group) []bar {
	history := g.History
	if len(history) == 0 && g.Status != health.OK {
		history = []diagnosis.Span{{Status: g.Status, From: g.Since}}
	}
	return barsOn(timeRange{From: p.Time.Add(-p.axis.span), To: p.Time}, history, p.Clock)
}

// barsOn returns bars for the newest spans on an axis. clock formats their beginnings.
func barsOn(axis timeRange, spans []diagnosis.Span, clock func(time.Time) string) []bar {
	const minWidth = 15 // so that a short problem can be seen, also on a phone
	var bars []bar
	for _, span := range spans[max(0, len(spans)-maxBars):] {
		end := axisWidth
		if !span.To.IsZero() {
			end = int(axisWidth * axis.position(span.To))
		}
		if end == 0 || !span.From.Before(axis.To) {
			continue // it is not on the axis
		}
		start := min(int(axisWidth*axis.position(span.From)), axisWidth-minWidth)
		bars = append(bars, bar{
			Status: span.Status,
			X:      start,
			Width:  max(minWidth, end-start),
			From:   clock(span.From),
		})
	}
	return bars
}

// timeAxis is the time that a timeline covers. It ends now.
type timeAxis struct {
	span  time.Duration
	Ticks [3]string // a third of span apart
}

var timeAxes = []timeAxis{
	{time.Minute, [3]string{"60 s ago", "40 s", "20 s"}},
	{3 * time.Minute, [3]string{"3 min ago", "2 min", "1 min"}},
	{6 * time.Minute, [3]string{"6 min ago", "4 min", "2 min"}},
	{15 * time.Minute, [3]string{"15 min ago", "10 min", "5 min"}},
	{30 * time.Minute, [3]string{"30 min ago", "20 min", "10 min"}},
	{time.Hour, [3]string{"1 h ago", "40 min", "20 min"}},
	{3 * time.Hour, [3]string{"3 h ago", "2 h", "1 h"}},
}

// selectAxis returns the shortest axis that shows when the oldest cause began, or without
// a cause the oldest problem. Without either it is the longest.
func selectAxis(s *diagnosis.Status) timeAxis {
	longest := timeAxes[len(timeAxes)-1]
	if len(s.Causes) == 0 && len(s.Unexplained) == 0 {
		return longest
	}
	var oldest time.Duration
	for i := range s.Causes {
		oldest = max(oldest, s.Time.Sub(s.Causes[i].Since))
	}
	if len(s.Causes) == 0 {
		for i := range s.Unexplained {
			oldest = max(oldest, s.Time.Sub(s.Unexplained[i].Since))
		}
	}
	for _, a := range timeAxes {
		if oldest <= a.span {
			return a
		}
	}
	return longest
}

// axisWidth is the length of an axis on the page.
const axisWidth = 1000
