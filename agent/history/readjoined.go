package history

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// recordingDelay is how long after the end of a problem another account of it may have been stored.
const recordingDelay = 3 * time.Minute

// name returns what sameProblems calculates from a stored event.
func (e *Event) name() string {
	return cmp.Or(e.ID, strings.Join(append(slices.Clone(e.Nodes), e.Check), " "))
}

// sameProblems returns an SQL condition for the events that may have to be joined with others. Its three parameters
// begin at first, and are the results of namesAndExtent.
func sameProblems(first int) string {
	return fmt.Sprintf(`(ended IS NULL OR ended >= ?%d) AND began <= ?%d AND event ->> 'kind' IN ('cause', 'group', 'result', 'silent')
		AND coalesce(event ->> 'id', (event ->> '$.nodes[0]') || ' ' || (event ->> 'check')) IN (SELECT value FROM json_each(?%d))`, first+1, first+2, first)
}

// namesAndExtent returns the names of the problems among events as a JSON array, and a time that has all of them.
func namesAndExtent(events []Event) (names string, extent Range) {
	all := []string{}
	for i := range events {
		if e := &events[i]; e.isProblem() {
			all = append(all, e.name())
			extent = Range{From: earlier(extent.From, e.known().From.Add(-slack)), To: latest(extent.To, cmp.Or(e.To, forever).Add(recordingDelay))}
		}
	}
	return jsonArray(sortedSet(all)), extent
}

// readJoined is like readEvents, and joins the events with other accounts of the same problems. That may move them
// out of what the condition selects.
func readJoined(ctx context.Context, path, condition string, args ...any) ([]Event, error) {
	events, err := readEvents(ctx, path, condition, args...)
	if err != nil || !slices.ContainsFunc(events, func(e Event) bool { return e.isProblem() }) {
		return events, err
	}
	names, extent := namesAndExtent(events)
	others, err := readEvents(ctx, path, sameProblems(len(args)+1)+` AND (`+condition+`) IS NOT TRUE`,
		append(args, names, extent.From.UnixMicro(), extent.To.UnixMicro())...)
	others = slices.DeleteFunc(others, func(e Event) bool { return !e.isProblem() })
	return join(append(events, others...)), err
}
