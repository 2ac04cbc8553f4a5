package sharedcall

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// Each call takes two seconds, and answers with the second at which it began.
func TestCallersShareCalls(t *testing.T) {
	type caller struct {
		second int
		key    string
	}
	const hour = time.Hour
	for name, c := range map[string]struct {
		limits  Limits
		callers []caller
		want    []int
	}{
		"during a call and after it": {Limits{MaxAge: 4 * time.Second, MaxKeys: 9}, []caller{{0, "a"}, {1, "a"}, {3, "a"}, {5, "a"}}, []int{0, 0, 0, 5}},
		"keys do not wait":           {Limits{MaxAge: hour, MaxKeys: 9}, []caller{{0, "a"}, {1, "b"}}, []int{0, 1}},
		"never an earlier call":      {Limits{MaxKeys: 9}, []caller{{0, "a"}, {1, "a"}, {1, "a"}, {3, "a"}}, []int{0, 2, 2, 4}},
		"not too often":              {Limits{MinInterval: 9 * time.Second, MaxKeys: 9}, []caller{{0, "a"}, {3, "a"}, {8, "a"}}, []int{0, 9, 9}},
		"too many keys":              {Limits{MaxAge: hour, MaxKeys: 2}, []caller{{0, "a"}, {3, "b"}, {6, "a"}, {7, "c"}, {10, "a"}, {11, "b"}}, []int{0, 3, 0, 7, 0, 11}},
		"not wanted for long":        {Limits{MaxAge: hour, MaxKeys: 9}, []caller{{0, "a"}, {50, "a"}, {100, "a"}, {200, "a"}}, []int{0, 0, 0, 200}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				calls := New[int](c.limits)
				start := time.Now()
				ask := func(context.Context) (int, error) {
					defer time.Sleep(2 * time.Second)
					return int(time.Since(start).Seconds()), nil
				}
				got := make([]int, len(c.callers))
				var callers sync.WaitGroup
				for i, caller := range c.callers {
					callers.Go(func() {
						time.Sleep(time.Duration(caller.second) * time.Second)
						got[i], _ = calls.Get(t.Context(), caller.key, ask)
					})
				}
				callers.Wait()
				if !slices.Equal(got, c.want) {
					t.Errorf("got %v, want %v", got, c.want)
				}
			})
		})
	}
}

func TestCallersThatGiveUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls := New[string](Limits{MaxAge: time.Hour, MaxKeys: 1})
		ask := func(ctx context.Context) (string, error) {
			time.Sleep(2 * time.Second)
			return "answer", ctx.Err()
		}
		impatient, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		go func() { _, _ = calls.Get(impatient, "a", ask) }()
		synctest.Wait()
		if _, err := calls.Get(impatient, "a", ask); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a caller that gives up gets %v", err)
		}
		if got, err := calls.Get(t.Context(), "a", ask); got != "answer" || err != nil {
			t.Errorf("after the first caller has given up, another one gets %q, %v", got, err)
		}
	})
}
