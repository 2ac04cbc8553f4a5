package change

import (
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// Gap is a part of a node whose changes are not noticed at present.
type Gap struct {
	Path  string    // a file or a directory; empty: the whole node
	Since time.Time // when it was last scanned, by the clock of its node
	Why   string
}

// What is "changes in /opt".
func (g Gap) What() string {
	if g.Path == "" {
		return "changes"
	}
	return "changes in " + g.Path
}

// Facts returns the gap for the list of changes, and for what the status does not cover.
func (g Gap) Facts() health.Facts {
	g.Path = text.Clip(g.Path, maxText)
	return health.Facts{
		{Name: health.ChangeGap, Subject: g.Path, Value: health.TimeValue(g.Since) + " " + g.Why},
		{Name: health.Untested, Subject: g.What(), Value: g.Why},
	}
}

// GapsOf returns the gaps of a node, with short and printable texts. s may be nil.
func GapsOf(s *health.Snapshot) (gaps []Gap) {
	for _, f := range s.FactsOf(health.ChangeGap) {
		since, why, _ := strings.Cut(f.Value, " ")
		gaps = append(gaps, Gap{Path: text.Clip(f.Subject, 80), Since: health.Fact{Value: since}.Time(), Why: text.Clip(why, 50)})
	}
	return gaps
}
