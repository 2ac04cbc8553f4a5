// Package journal reads the last entries of a unit from a file of systemd's journal, without journalctl or cgo. It
// uses the indexes of the file, so the cost does not depend on its size.
package journal

import (
	"context"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Entry is one message.
type Entry struct {
	Time       time.Time
	Message    string
	Invocation string // identifies one start of the unit
	IsError    bool   // by its priority or error number; what a service prints has neither
	IsFromRoot bool
	// IsUnreadable is set if the message is too large or damaged.
	IsUnreadable bool
	Event        Event // empty for most entries
}

// Event is the ID that systemd gives to one kind of its messages, whatever their wording is.
type Event string

// Events of a unit. journalctl --list-catalog has all.
const (
	StartBegun    Event = "7d4958e842da4a758f6c1cdc7b36dcc5"
	Started       Event = "39f53479d3a045ac8e11786248231fbf"
	StopBegun     Event = "de5b426a63be47a7b6ac3eaac82e2f6f"
	ProcessExited Event = "98e322203f7a4ed290d09fe03c09fe15" // with an error or by a signal
	Succeeded     Event = "7ad2d189f7e94e70a38c781354912448"
)

// Field names a unit in an entry.
type Field string

// The fields.
const (
	WrittenBy Field = "_SYSTEMD_UNIT"
	About     Field = "UNIT" // systemd sets it, but any user can
)

// errorPriority is that of syslog. Lower numbers are worse.
const errorPriority = 3

// Last returns up to limit entries of a unit, the newest first. Of a damaged file it returns what can be read.
func Last(ctx context.Context, reader io.ReaderAt, field Field, unit string, limit int) (entries []Entry) {
	f, ok := open(ctx, reader)
	if !ok {
		return nil
	}
	defer f.zstd.Close()
	payloads := map[uint64]string{} // by offset: entries share most of them
	for _, offset := range f.lastOffsets(f.findData(field, unit), limit) {
		if entry := f.entry(offset, payloads); entry.Message != "" || entry.IsUnreadable {
			entries = append(entries, entry)
		}
	}
	return entries
}

// findField searches all buckets. They are few, and the hash function differs between versions.
func (f *file) findField(name Field) block {
	table := f.read(f.header.uint64(headerFieldTable), f.header.uint64(headerFieldTableSize))
	for bucket := range slices.Chunk(table, bucketSize) {
		for offset := bucket.uint64(0); offset != 0; {
			field := f.object(offset, fieldObject)
			if Field(field.from(fieldName)) == name {
				return field
			}
			offset = field.uint64(fieldNextInBucket)
		}
	}
	return nil
}

func (f *file) findData(name Field, value string) block {
	for offset := f.findField(name).uint64(fieldFirstData); offset != 0; {
		data := f.object(offset, dataObject)
		if f.payload(data) == string(name)+"="+value {
			return data
		}
		offset = data.uint64(dataNextOfField)
	}
	return nil
}

// lastOffsets returns where the last entries with a value are, the newest first. The data object has the first
// entry, and a list of growing arrays has the others.
func (f *file) lastOffsets(data block, limit int) (offsets []uint64) {
	remaining := max(data.uint64(dataEntryCount), 1) - 1
	offsets = append(offsets, data.uint64(dataFirstEntry))
	for at := data.uint64(dataEntryArray); at != 0 && remaining > 0; {
		array := f.head(at, arrayObject, arrayItems)
		capacity := (max(array.uint64(objectSize), arrayItems) - arrayItems) / f.offsetSize
		used := min(capacity, remaining)
		wanted := min(used, uint64(limit))
		items := f.read(at+arrayItems+(used-wanted)*f.offsetSize, wanted*f.offsetSize)
		for item := range slices.Chunk(items, int(f.offsetSize)) {
			offsets = append(offsets, item.number(0, f.offsetSize))
		}
		offsets = offsets[max(0, len(offsets)-limit):]
		remaining -= used
		at = array.uint64(arrayNext)
	}
	slices.Reverse(offsets)
	return offsets
}

func (f *file) entry(offset uint64, payloads map[uint64]string) Entry {
	object := f.object(offset, entryObject)
	entry := Entry{Time: time.UnixMicro(int64(object.uint64(entryTime)))}
	lacksField := false
	for item := range slices.Chunk(object.from(entryItems), int(f.entryItemSize)) {
		at := item.number(0, f.offsetSize)
		if _, isKnown := payloads[at]; !isKnown {
			payloads[at] = f.payload(f.object(at, dataObject))
		}
		switch name, value, _ := strings.Cut(payloads[at], "="); name {
		case "":
			lacksField = true
		case "MESSAGE":
			entry.Message = value
		case "MESSAGE_ID":
			entry.Event = Event(value)
		case "_SYSTEMD_INVOCATION_ID", "INVOCATION_ID":
			entry.Invocation = value
		case "_UID":
			entry.IsFromRoot = value == "0"
		case "ERRNO":
			entry.IsError = true
		case "PRIORITY":
			if priority, err := strconv.Atoi(value); err == nil && priority <= errorPriority {
				entry.IsError = true
			}
		}
	}
	entry.IsUnreadable = lacksField && entry.Message == ""
	return entry
}
