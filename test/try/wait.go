package try

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"testing"
	"time"
)

// Condition returns nil if it is met, and otherwise an error that says what it sees.
// It runs in the goroutine that waits, so it may end the test.
type Condition func(context.Context) error

// Until returns when the condition is met. It ends the test if that does not happen within ten minutes.
func Until(tb testing.TB, what string, condition Condition) {
	tb.Helper()
	Every(100*time.Millisecond).Until(tb, what, condition)
}

// Every returns a Poll for conditions that are checked more or less often than Until does.
func Every(interval time.Duration) Poll { return Poll{interval: interval} }

// Poll checks a condition at an interval.
type Poll struct{ interval time.Duration }

// limit is much longer than anything takes, because machines stall.
const limit = 10 * time.Minute

// Until returns when the condition is met. It ends the test if that does not happen within ten minutes.
func (p Poll) Until(tb testing.TB, what string, condition Condition) {
	tb.Helper()
	began := time.Now()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(tb.Context()), limit) // a cleanup may wait, too
	defer cancel()
	Must(tb, p.Wait(ctx, what, condition))
	tb.Logf("%s: after %.1f s", what, time.Since(began).Seconds())
}

// Wait returns nil when the condition is met. It returns an error when ctx ends, when the condition gives up,
// or shortly before the timeout of go test, which would not say what the test waited for.
func (p Poll) Wait(ctx context.Context, what string, condition Condition) error {
	began := time.Now()
	ctx, cancel := beforeTestTimeout(ctx)
	defer cancel()
	var last error
	for {
		err := condition(ctx)
		if err == nil {
			return nil
		}
		if _, isFinal := errors.AsType[finalError](err); isFinal {
			return fmt.Errorf("waiting for %q: %w", what, err)
		}
		hasEnded := ctx.Err() != nil
		if last == nil || !hasEnded { // an error from the end of ctx would hide the reason
			last = err
		}
		if hasEnded {
			return fmt.Errorf("waiting for %q: %w after %.1f s; last seen: %w", what, context.Cause(ctx), time.Since(began).Seconds(), last)
		}
		select {
		case <-ctx.Done():
		case <-time.After(p.interval):
		}
	}
}

// GiveUp marks an error of a Condition after which it cannot be met any more, such as that a server has ended.
func GiveUp(err error) error { return finalError{err} }

type finalError struct{ error }

func (e finalError) Unwrap() error { return e.error }

// started is real time. Virtual time begins in the year 2000, and does not reach a deadline that is derived from it.
var started = time.Now()

// beforeTestTimeout returns a context that ends shortly before go test ends the program.
// It reads the flag because T.Deadline panics in virtual time.
func beforeTestTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	var timeout time.Duration
	if f := flag.Lookup("test.timeout"); f != nil {
		timeout = f.Value.(flag.Getter).Get().(time.Duration)
	}
	if timeout <= 0 {
		return context.WithCancel(ctx)
	}
	return context.WithDeadlineCause(ctx, started.Add(timeout-timeout/100), errors.New("go test is about to time out"))
}
