package lasterror

import (
	"context"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/node/journal"
)

const (
	maxJournalFiles = 3  // the journal may just have been rotated
	maxUnitEvents   = 10 // entries of systemd about a unit
)

// readUnit reads what a service has logged. Without a journal, as with OpenRC, that is in /var/log/NAME.log.
func (n node) readUnit(ctx context.Context, where distro.Journal) excerpt {
	name := strings.TrimSuffix(where.Unit, ".service")
	log := excerpt{source: name + ".service"}
	entries := n.readJournal(ctx, journal.WrittenBy, log.source, maxLines)
	log.isTruncated = len(entries) == maxLines
	entries = slices.DeleteFunc(entries, func(e journal.Entry) bool { return !strings.Contains(e.Message, where.Match) })
	events := n.readJournal(ctx, journal.About, log.source, maxUnitEvents)
	log.endings = endingsOf(events)
	entries = withStartErrors(entries, events)
	if len(entries) == 0 {
		return n.readFile("/var/log/"+name+".log", where.Match)
	}
	log.records = recordsOf(entries)
	return log
}

// withStartErrors adds those events to the entries of a unit that say why it cannot start.
func withStartErrors(entries, events []journal.Entry) []journal.Entry {
	for _, e := range events {
		if isStartError(e) && !slices.Contains(entries, e) {
			entries = append(entries, e)
		}
	}
	return entries
}

// recordsOf parses entries of which the newest comes first.
func recordsOf(entries []journal.Entry) (log records) {
	slices.Reverse(entries)
	slices.SortStableFunc(entries, func(a, b journal.Entry) int { return a.Time.Compare(b.Time) })
	for _, e := range entries {
		r := parse(e.Message)
		r.time = e.Time
		r.run = e.Invocation
		if r.isPlain && e.IsError {
			r.level = failure
		}
		log.add(e.Message, r)
	}
	return log
}

// endingsOf returns how the runs of a unit have ended. The newest event comes first.
func endingsOf(events []journal.Entry) map[string]ending {
	endings := map[string]ending{}
	for _, e := range events { // the first event of a run counts: a program may fail while it is being stopped
		if !e.IsFromRoot || e.Invocation == "" {
			continue
		}
		switch e.Event {
		case journal.StopBegun:
			endings[e.Invocation] = ending{time: e.Time, wasStopped: true}
		case journal.ProcessExited, journal.Succeeded:
			endings[e.Invocation] = ending{time: e.Time}
		}
	}
	return endings
}

// isStartError reports whether systemd says why it cannot run a program: "UNIT: what failed: why". Most of its entries
// only say that the unit has failed.
func isStartError(e journal.Entry) bool {
	return e.IsFromRoot && e.IsError && strings.Count(e.Message, ": ") >= 2 && !plainWarning.MatchString(e.Message)
}

// readJournal returns the last entries of a unit, the newest first.
func (n node) readJournal(ctx context.Context, field journal.Field, unit string, limit int) (entries []journal.Entry) {
	var paths []string
	for _, machine := range n.Glob("/run/log/journal/*", "/var/log/journal/*") {
		paths = append(paths, n.Glob(machine+"/system*.journal*")...)
	}
	for _, path := range n.newest(paths, maxJournalFiles) {
		file, err := n.Open(path)
		if err != nil {
			continue
		}
		entries = append(entries, journal.Last(ctx, file, field, unit, limit)...)
		file.Close()
	}
	slices.SortStableFunc(entries, func(a, b journal.Entry) int { return b.Time.Compare(a.Time) })
	size := 0
	for i, e := range entries {
		size += min(len(e.Message), maxLine)
		if i == limit || size > 4*maxTail {
			return entries[:i]
		}
	}
	return entries
}
