package report

import (
	"slices"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/advice"
	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/screen"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestLastErrorIsTextOnTheFirstScreen(t *testing.T) {
	long := strings.Repeat("word ", 55)
	cause := diagnosis.Cause{Next: slices.Repeat([]advice.Step{{Text: long}}, 4)}
	cause.Details = long
	cause.Log = &diagnosis.LastError{LogLine: health.LogLine{Text: long + "\x1b[2J reason"}}
	got := TextFor(&diagnosis.Status{Causes: slices.Repeat([]diagnosis.Cause{cause}, 4)}, screen.Screen{Width: 80, Height: 24})
	if !strings.Contains(got, "reason") || strings.Contains(got, "\x1b[2J") {
		t.Errorf("%q", got)
	}
}
