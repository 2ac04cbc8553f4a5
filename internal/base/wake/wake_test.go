package wake

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestWaitsEndWithTheContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		work := make(chan struct{}, 1)
		Up(work)
		Up(work)
		if !Wait(ctx, work) || !Sleep(ctx, time.Second) {
			t.Error("a wait fails before the context has ended")
		}
		if Wait(ctx, work) {
			t.Error("two calls of Up do not count as one")
		}
		if Sleep(ctx, 0) {
			t.Error("a wait succeeds after the context has ended")
		}
	})
}
