package nodefiles

import (
	"cmp"
	"errors"
	"sync/atomic"
	"time"
)

const (
	// usualPatience is how long a path may take to respond. The shortest timeout of a check is four times as long.
	usualPatience = 500 * time.Millisecond
	// Forever is the Patience of a caller that measures for itself how long a path hangs.
	Forever = 10 * 365 * 24 * time.Hour

	// The patience is counted in ticks, so that a pause of this whole process costs only one of them.
	patienceTicks    = 20
	minPatienceTicks = 2
)

// look is one access to a path. It has a goroutine, because nothing interrupts a system call that waits for a disk
// or for the server of a network file system.
type look struct {
	files Files
	at    atomic.Pointer[string] // the local path that it has entered last
	done  chan struct{}
}

// enter is called before each system call, with its local path. It returns an error if that is known to hang.
func (l *look) enter(local string) error {
	if h := hangs.find(local); h != nil {
		return l.files.describeHang(h)
	}
	l.at.Store(&local)
	return nil
}

// Use calls use with the place where this program finds a path of the node, after following its symbolic links.
// If the path does not respond, it returns a *HangError, and use may still be called or go on. So use must not write
// to variables of the caller, and should only access the file.
func Use[T any](f Files, path string, use func(local string) (T, error)) (T, error) {
	isFound, err := f.findInCache(path)
	if err != nil {
		var none T
		return none, err
	}
	return bounded(f, f.Path(path), func(l *look) (none T, err error) {
		resolved := path
		if !isFound {
			resolved, err = l.follow(path)
		}
		if err == nil {
			err = l.enter(f.Path(resolved))
		}
		if err != nil {
			return none, err
		}
		return use(f.Path(resolved))
	})
}

// UseLocal is like Use for a path of this program, such as a result of Path or ResolvedPath.
func UseLocal[T any](f Files, local string, use func(local string) (T, error)) (T, error) {
	return bounded(f, local, func(*look) (T, error) { return use(local) })
}

// bounded is the only place that waits for the files of the node. local is where work begins.
func bounded[T any](f Files, local string, work func(*look) (T, error)) (T, error) {
	for {
		result, err := attempt(f, local, work)
		stuck, isStuck := errors.AsType[*HangError](err)
		if !isStuck {
			return result, err
		}
		if !stuck.hang.endsWithin(f.Patience) { // another caller may have had less patience
			f.misses.add(stuck, !f.isOptional)
			return result, err
		}
	}
}

func attempt[T any](f Files, local string, work func(*look) (T, error)) (none T, _ error) {
	l := &look{files: f, done: make(chan struct{})}
	if err := l.enter(local); err != nil {
		return none, err
	}
	var result T
	var err error
	go func() {
		defer close(l.done)
		result, err = work(l)
	}()
	if h := l.wait(cmp.Or(f.Patience, usualPatience)); h != nil {
		return none, f.describeHang(h)
	}
	return result, err
}

// wait returns nil when the look has ended. Each path that has just begun to hang halves the patience, so that the
// waits for many of them do not add up to the timeout of a check.
func (l *look) wait(patience time.Duration) *hang {
	began := time.Now()
	tick := time.NewTimer(patience / patienceTicks)
	defer tick.Stop()
	for left := max(patienceTicks>>hangs.countNew(), minPatienceTicks); left > 0; left-- {
		select {
		case <-l.done:
			return nil
		case <-tick.C:
			tick.Reset(patience / patienceTicks)
		}
	}
	if isClosed(l.done) {
		return nil
	}
	return hangs.add(*l.at.Load(), began, l.done)
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
