package remote

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
)

const (
	// maxSeries is how many series are sent in one request, as by Prometheus.
	maxSeries = 2000
	// minBackoff and maxBackoff are how long a receiver that does not work is left alone. A request is
	// sent in the next interval after that time.
	minBackoff = 10 * time.Second
	maxBackoff = 55 * time.Second
	// maxSetback is how far the clock of the node may go back before series begin again at the new time.
	maxSetback = 10 * time.Minute
)

// protocol is how one kind of receiver gets series.
type protocol interface {
	// encode returns the content of a batch, which is empty if there is nothing to send. It also returns
	// how many samples the receiver has no form for.
	encode(samples []sample, at time.Time) (content []byte, unstorable int)
	// split divides what an earlier version has stored into batches of at most maxSeries series.
	split(content []byte) ([][]byte, error)
	// send returns an error that wraps errRefused if another attempt would fail, too.
	send(ctx context.Context, content []byte) error
}

// target is one receiver, with the batches that wait for it.
type target struct {
	protocol protocol
	queue    *queue
	report   *report

	newestSent time.Time // the time of the newest batch that the receiver has accepted or refused
	hasSent    bool      // whether the receiver has accepted or refused a batch in this interval
	backoff    time.Duration
	nextTry    time.Time // before this time nothing is sent
}

// deliver sends the batches that wait, and then the new samples. What cannot be sent waits on the disk. While
// the receiver works, nothing is written.
func (t *target) deliver(ctx context.Context, samples []sample, now time.Time) {
	defer t.report.logLosses()
	t.hasSent = false
	if t.newestSent.Sub(now) > maxSetback {
		t.newestSent = time.Time{}
	}
	works := !now.Before(t.nextTry) && t.sendWaiting(ctx, now)
	for _, b := range t.encode(samples, now) {
		works = works && t.send(ctx, b, now)
		if !works {
			t.store(b)
		}
	}
}

// encode returns batches whose times are a nanosecond apart.
func (t *target) encode(samples []sample, now time.Time) (batches []batch) {
	batchTime := now.Round(0) // without the monotonic clock, which does not show that the clock went back
	for part := range slices.Chunk(samples, maxSeries) {
		content, unstorable := t.protocol.encode(part, now)
		t.report.unstorable(unstorable)
		if len(content) > 0 {
			batches = append(batches, batch{time: batchTime, content: content})
		}
		batchTime = batchTime.Add(time.Nanosecond)
	}
	return batches
}

// sendWaiting sends the batches on the disk, the oldest first. It returns false if the new ones have to wait,
// too. If the disk hangs, they need not: they tell what is wrong now.
func (t *target) sendWaiting(ctx context.Context, now time.Time) bool {
	for len(t.queue.files) > 0 {
		oldest, err := t.queue.readOldest()
		if errors.Is(err, blocking.ErrNoResponse) {
			return true
		}
		if err != nil {
			t.report.lost(1, fmt.Sprintf("reading what waits: %v", err))
		} else if !t.sendStored(ctx, oldest, now) {
			return false
		}
		t.queue.removeOldest()
	}
	return true
}

// sendStored sends a batch that may come from an earlier version. If it returns false, the whole batch is sent
// again later: the receiver ignores samples that it has already.
func (t *target) sendStored(ctx context.Context, b batch, now time.Time) bool {
	parts, err := t.protocol.split(b.content)
	if err != nil {
		t.report.lost(1, err.Error())
		return true
	}
	for _, part := range parts {
		if !t.send(ctx, batch{time: b.time, content: part}, now) {
			return false
		}
	}
	return true
}

// send returns false if the batch has to be sent again later, and true if it has been sent or is lost.
func (t *target) send(ctx context.Context, b batch, now time.Time) bool {
	if b.time.Before(t.newestSent) {
		t.report.lost(1, "newer series have been sent already, because the disk did not respond or the clock of the node went back")
		return true
	}
	err := t.protocol.send(ctx, b.content)
	isStopping := errors.Is(ctx.Err(), context.Canceled)
	isIntervalOver := ctx.Err() != nil && t.hasSent
	switch {
	case err == nil:
		t.report.worked()
	case errors.Is(err, errRefused):
		t.report.lost(1, err.Error())
	case isStopping || isIntervalOver:
		return false
	default:
		t.report.failed(err)
		t.waitAfter(err, now)
		return false
	}
	t.newestSent = b.time
	t.hasSent = true
	t.backoff = 0
	return true
}

// waitAfter sets when the next request is sent: when the server wants it, or after twice the time of the last
// failure.
func (t *target) waitAfter(err error, now time.Time) {
	if busy, ok := errors.AsType[busyError](err); ok {
		t.nextTry = now.Add(timeout + busy.retryAfter) // the response came at most timeout after now
		return
	}
	t.backoff = min(max(2*t.backoff, minBackoff), maxBackoff)
	t.nextTry = now.Add(t.backoff)
}

func (t *target) store(b batch) {
	removed, err := t.queue.add(b)
	if removed > 0 {
		t.report.lost(removed, fmt.Sprintf("more than %d MB wait: the storage has not accepted series for too long", t.queue.maxSize>>20))
	}
	if err != nil {
		t.report.lost(1, fmt.Sprintf("storing what waits: %v", err))
	}
}
