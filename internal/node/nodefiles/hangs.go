package nodefiles

import (
	"errors"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

// HangError says that a path does not respond. Whether there is a file is not known.
type HangError struct {
	Path  string // the one that was asked for, a directory above it, or the target of a link
	Since time.Time

	hang *hang
}

func (e *HangError) Error() string { return e.Path + " does not respond" }

// IsOver reports whether the path is worth asking for again.
func (e *HangError) IsOver() bool { return hangs.find(e.hang.local) == nil }

// IsHang reports whether an error is, or wraps, a *HangError.
func IsHang(err error) bool { return errors.As(err, new(*HangError)) }

// Hanging returns the paths of the node that are known not to respond, each once, without those below them.
func (f Files) Hanging() (all []*HangError) {
	for _, h := range hangs.current() {
		if IsInside(h.local, f.Path("/")) && hangs.find(h.local) == h {
			all = append(all, f.describeHang(h))
		}
	}
	return all
}

func (f Files) describeHang(h *hang) *HangError {
	path, isOnNode := cutDirectory(h.local, f.Path("/"))
	if !isOnNode {
		path = h.local
	}
	return &HangError{Path: path, Since: h.since, hang: h}
}

// hang is a look that has not returned. Until it does, no other one goes to its path or below it.
type hang struct {
	local  string
	since  time.Time
	ended  <-chan struct{}
	mounts []mount // on the way to the path
}

// endsWithin waits until the hang has the given age.
func (h *hang) endsWithin(age time.Duration) bool {
	left := age - time.Since(h.since)
	if left <= 0 {
		return false
	}
	select {
	case <-h.ended:
		return true
	case <-time.After(left):
		return false
	}
}

const (
	// newFor is how long a hang shortens the wait for other paths.
	newFor = 5 * time.Second
	// mountsInterval is how often the mounts are read while a path hangs.
	mountsInterval = 5 * time.Second
	// maxSiblings is how many files of one directory and file system may hang before the others are left alone.
	maxSiblings = 4
	// maxHangs limits the threads that wait. Above it, all paths are left alone.
	maxHangs = 500
)

// hangList has the looks that have not returned.
type hangList struct {
	mu         sync.Mutex
	all        []*hang // replaced, never changed
	mountsRead time.Time
}

// hangs is for the whole process, as its threads are.
var hangs hangList

func (list *hangList) add(local string, since time.Time, ended <-chan struct{}) *hang {
	added := &hang{local: local, since: since, ended: ended, mounts: mountTables{}.leadingTo(local)}
	list.mu.Lock()
	defer list.mu.Unlock()
	list.all = append(slices.Clip(list.all), added)
	siblings := map[string]bool{}
	for _, h := range list.all {
		if filepath.Dir(h.local) == filepath.Dir(local) && slices.Equal(h.mounts, added.mounts) {
			siblings[h.local] = true
		}
	}
	if len(siblings) >= maxSiblings {
		list.all = append(list.all, &hang{local: filepath.Dir(local), since: since, ended: ended, mounts: added.mounts})
	}
	return added
}

// current forgets the looks that have returned, and those whose file system is no longer at their path: after
// "umount -l" they never return.
func (list *hangList) current() []*hang {
	list.mu.Lock()
	defer list.mu.Unlock()
	isOver := func(h *hang) bool { return isClosed(h.ended) }
	if len(list.all) > 0 && time.Since(list.mountsRead) >= mountsInterval {
		list.mountsRead = time.Now()
		tables := mountTables{}
		isOver = func(h *hang) bool { return isClosed(h.ended) || !slices.Equal(h.mounts, tables.leadingTo(h.local)) }
	}
	if slices.ContainsFunc(list.all, isOver) {
		list.all = slices.DeleteFunc(slices.Clone(list.all), isOver)
	}
	return list.all
}

// find returns the topmost hang on the way to a local path, or nil.
func (list *hangList) find(local string) (found *hang) {
	all := list.current()
	for _, h := range all {
		isHigher := found == nil || len(h.local) < len(found.local)
		if isHigher && IsInside(local, h.local) {
			found = h
		}
	}
	if found == nil && len(all) >= maxHangs {
		return all[0]
	}
	return found
}

// countNew returns how many paths have just begun to hang.
func (list *hangList) countNew() int {
	var paths []string
	for _, h := range list.current() {
		if time.Since(h.since) < newFor && !slices.Contains(paths, h.local) {
			paths = append(paths, h.local)
		}
	}
	return len(paths)
}

// mountTables has the mounts by the directory of a process. Reading them does not touch their file systems.
type mountTables map[string][]mount

var rootOfProcess = lazy.MustCompile(`^(/proc/\d+)/root(/.*)$`)

func (tables mountTables) leadingTo(local string) (mounts []mount) {
	process := "/proc/self"
	path, _ := filepath.Abs(local)
	if match := rootOfProcess.FindStringSubmatch(path); match != nil {
		process = match[1]
		path = match[2]
	}
	if tables[process] == nil {
		tables[process] = readMounts(process)
	}
	for _, m := range tables[process] {
		if IsInside(path, m.point) {
			mounts = append(mounts, m)
		}
	}
	return mounts
}
