package beat

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAfter(t *testing.T) {
	const ms = time.Millisecond
	for name, test := range map[string]struct {
		isStarted bool
		begin     time.Duration // of the wait, since the start
		wait      time.Duration
		end       time.Duration
	}{
		"without a beat":         {begin: 300 * ms, wait: time.Second, end: 1300 * ms},
		"from a beat":            {isStarted: true, begin: time.Second, wait: time.Second, end: 2 * time.Second},
		"shortly after a beat":   {isStarted: true, begin: 10 * ms, wait: 5 * time.Second, end: 5 * time.Second},
		"shortly before a beat":  {isStarted: true, begin: 990 * ms, wait: time.Second, end: time.Second},
		"a fraction of a second": {isStarted: true, begin: 300 * ms, wait: 5500 * ms, end: 5800 * ms},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(123 * ms) // the beat does not follow the seconds of the clock
				start := time.Now()
				if test.isStarted {
					Start()
					defer first.Store(nil)
				}
				time.Sleep(test.begin)
				<-After(test.wait)
				if got := time.Since(start); got != test.end {
					t.Errorf("the wait ended after %v, want %v", got, test.end)
				}
			})
		})
	}
}
