// Package wake tells another goroutine that there is work, and lets a goroutine wait until then or until its context ends.
package wake

import (
	"context"
	"time"
)

// Up sends to a channel that has room for one element. Calls that come before the receiver has woken
// count as one.
func Up(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Wait waits until a channel receives or ctx ends. It returns false if ctx has ended.
func Wait[T any](ctx context.Context, c <-chan T) bool {
	select {
	case <-ctx.Done():
	case <-c:
	}
	return ctx.Err() == nil
}

// Sleep is like Wait for a duration.
func Sleep(ctx context.Context, d time.Duration) bool { return Wait(ctx, time.After(d)) }
