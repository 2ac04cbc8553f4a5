package text

import (
	"strconv"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

var (
	spacesBesideUnit = lazy.MustCompile(` *([a-zµμ]+) *`)
	daysOrWeeks      = lazy.MustCompile(`([\d.]+)([dw])`)
)

// ParseDuration reads a duration as people write it. Beside what time.ParseDuration accepts, it may have days,
// weeks, and spaces beside the units: "1d 12h". Every number needs a unit, except for 0.
func ParseDuration(written string) (time.Duration, error) {
	written = spacesBesideUnit.ReplaceAllString(written, "$1")
	inHours := daysOrWeeks.ReplaceAllStringFunc(written, func(part string) string {
		last := len(part) - 1
		count, err := strconv.ParseFloat(part[:last], 64)
		if err != nil {
			return part
		}
		hours := 24 * count
		if part[last] == 'w' {
			hours *= 7
		}
		return strconv.FormatFloat(hours, 'f', -1, 64) + "h"
	})
	return time.ParseDuration(inHours)
}

// QuotedAfter returns the quoted name that follows some words in the error of another program, or "".
func QuotedAfter(message, words string) string {
	_, rest, _ := strings.Cut(message, words+`"`)
	if name, _, isClosed := strings.Cut(rest, `"`); isClosed {
		return name
	}
	return ""
}
