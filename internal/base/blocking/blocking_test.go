package blocking

import (
	"context"
	"errors"
	"io/fs"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
)

func TestCaller(t *testing.T) {
	var b Caller[int]
	calls, release := 0, make(chan struct{})
	ctx, cancel := context.WithCancel(t.Context())
	hang := func(step func(string)) (int, error) {
		calls++
		step("fsync")
		cancel()
		<-release
		return 7, nil
	}
	for range 2 {
		_, err := b.Do(ctx, hang)
		var stuck *Stuck
		if !errors.As(err, &stuck) || stuck.Step != "fsync" || calls != 1 {
			t.Fatalf("%v after %d calls", err, calls)
		}
	}
	if !b.Busy() {
		t.Error("not busy while a call hangs")
	}
	close(release)
	if n, err := b.Do(t.Context(), hang); n != 7 || err != nil {
		t.Errorf("the call that hung: %v, %v", n, err)
	}
	if b.Busy() {
		t.Error("busy after all calls have returned")
	}
	for want, f := range map[string]func(func(string)) (int, error){
		"create: no space left on device": func(step func(string)) (int, error) {
			step("create")
			return 0, &fs.PathError{Op: "open", Path: "/x", Err: syscall.ENOSPC}
		},
		"start: panic: oops": func(func(string)) (int, error) { panic("oops") },
	} {
		if _, err := b.Do(t.Context(), f); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

func TestTry(t *testing.T) {
	if n, err := Try(func() (int, error) { return 7, nil }, nil); n != 7 || err != nil {
		t.Errorf("%v, %v", n, err)
	}
	if _, err := Try(func() (int, error) { panic("lost") }, nil); err == nil || !strings.Contains(err.Error(), "panic: lost") {
		t.Errorf("after a panic: %v", err)
	}

	release := make(chan struct{})
	late := make(chan int)
	hang := func() (int, error) {
		<-release
		return 8, nil
	}
	if _, err := Try(hang, func(n int) { late <- n }); err == nil {
		t.Error("no error while the function hangs")
	}
	close(release)
	if n := <-late; n != 8 {
		t.Errorf("the late result is %d", n)
	}
}

func TestNoCallBeginsBehindOneThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var disk Disk
		var calls atomic.Int32
		repaired := make(chan struct{})
		read := func() (int32, error) {
			n := calls.Add(1)
			<-repaired
			return n, nil
		}
		for range 3 {
			if _, err := TryOn(&disk, read, nil); !errors.Is(err, ErrNoResponse) {
				t.Errorf("got %v", err)
			}
		}
		close(repaired)
		synctest.Wait()
		if n, err := TryOn(&disk, read, nil); n != 2 || err != nil {
			t.Errorf("after the repair: call %d, %v", n, err)
		}
	})
}
