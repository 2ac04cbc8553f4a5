package try

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// recorder is a test that keeps its failure to itself.
type recorder struct {
	testing.TB
	failure string
}

func (r *recorder) Fatal(args ...any) {
	r.failure = fmt.Sprint(args...)
	runtime.Goexit()
}

// failureOf returns the message with which f ends its test.
func failureOf(t *testing.T, f func(testing.TB)) string {
	r := &recorder{TB: t}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		f(r)
	}()
	<-ended
	return r.failure
}

func TestMust(t *testing.T) {
	for want, errs := range map[string][]error{"": {nil, nil}, "EOF": {nil, io.EOF}} {
		if got := failureOf(t, func(tb testing.TB) { Must(tb, errs...) }); got != want {
			t.Errorf("%v: the failure is %q, want %q", errs, got, want)
		}
	}
}

func TestUntil(t *testing.T) {
	const timedOut = `waiting for "it is ready": context deadline exceeded after 600.0 s; last seen: `
	for _, c := range []struct {
		name     string
		attempt  func(ctx context.Context, number int) error
		attempts int
		failure  string
	}{
		{"at once", func(context.Context, int) error { return nil }, 1, ""},
		{"never", func(_ context.Context, n int) error { return fmt.Errorf("state %d", n) }, 5, timedOut + "state 4"},
		{"at the limit", func(_ context.Context, n int) error {
			if n < 5 {
				return io.EOF
			}
			return nil
		}, 5, ""},
		{"the first attempt hangs", func(ctx context.Context, _ int) error {
			<-ctx.Done()
			return errors.New("no answer")
		}, 1, timedOut + "no answer"},
		{"gives up", func(context.Context, int) error { return GiveUp(io.EOF) }, 1, `waiting for "it is ready": EOF`},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				attempts := 0
				failure := failureOf(t, func(tb testing.TB) {
					Every(3*time.Minute).Until(tb, "it is ready", func(ctx context.Context) error {
						attempts++
						return c.attempt(ctx, attempts)
					})
				})
				if failure != c.failure || attempts != c.attempts {
					t.Errorf("%q after %d attempts, want %q after %d", failure, attempts, c.failure, c.attempts)
				}
			})
		})
	}
}

func TestUntilInCleanup(t *testing.T) {
	results := []error{io.EOF, nil}
	t.Cleanup(func() {
		Until(t, "the second attempt", func(context.Context) error {
			result := results[0]
			results = results[1:]
			return result
		})
	})
}

func TestGiveUpKeepsTheError(t *testing.T) {
	err := Every(time.Second).Wait(t.Context(), "it is ready", func(context.Context) error { return GiveUp(io.EOF) })
	if !errors.Is(err, io.EOF) {
		t.Errorf("got %v", err)
	}
}

func TestWaitEndsBeforeGoTest(t *testing.T) {
	timeout := flag.Lookup("test.timeout").Value
	before := timeout.String()
	t.Cleanup(func() { Must(t, timeout.Set(before)) })
	for value, want := range map[string]string{"1ns": "go test is about to time out", "0": "context deadline exceeded"} {
		Must(t, timeout.Set(value))
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		err := Every(time.Millisecond).Wait(ctx, "it is ready", func(context.Context) error { return io.EOF })
		cancel()
		if !errors.Is(err, io.EOF) || !strings.Contains(err.Error(), want) {
			t.Errorf("-timeout=%s: got %v, want %q", value, err, want)
		}
	}
}
