// Package history keeps the record of incidents: what has been wrong in the cluster, and for how long, as this node has
// learned of it. An SQLite file has the last 30 days. The last hours are also in memory, for the status and for notifications.
package history

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/base/beat"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const (
	// newsInterval is how soon the status of the cluster is read after a result has changed.
	newsInterval = time.Second
	// quietInterval is how often it is read when no result has changed.
	quietInterval = 5 * time.Second
	// writeRetryInterval is how often a failed write is repeated.
	writeRetryInterval = 10 * time.Second
	// maxQueue is how many events wait for the disk. The oldest are dropped.
	maxQueue = 10_000
)

// Config is what a History needs.
type Config struct {
	File          string                  // where events are stored; empty: nowhere
	MaxSize       int                     // of File, in bytes
	ResultChanges func() uint64           // returns another number when a result of any node has another status
	Status        func() diagnosis.Status // has to pass each new status to Record
	View          func() clusterview.View // for the changes of the nodes; nil: none are recorded
	// Fetch calls Piece of another node. It needs View. Nil: this node has only what it has seen itself.
	Fetch    func(ctx context.Context, node string, r Request) (Piece, error)
	Logger   log.Logger
	Registry prometheus.Registerer
}

// History follows the status of the cluster. Its methods may be called from several goroutines.
type History struct {
	cfg      Config
	failures prometheus.Counter
	file     *eventFile // used by Run and writeBatches, one after the other
	queue    []Event    // to be written; only used by Run
	run      run
	pieces   chan *fetched // to be written
	// recordedChanges has what each node has shared last; only used by Run.
	recordedChanges map[string]sharedChanges
	failovers       failovers // only used by Run
	// readDamage is set when reading finds the file damaged. Writing may still succeed.
	readDamage atomic.Bool
	// writingSince is when the first attempt to write the current batch began; nil: there is none.
	writingSince atomic.Pointer[time.Time]

	mu     sync.Mutex // guards what follows
	record *record    // nil until Run has read the file
}

// New returns a History. It opens no file.
func New(cfg Config) *History {
	return &History{
		cfg:    cfg,
		file:   &eventFile{path: cfg.File, maxSize: cfg.MaxSize},
		pieces: make(chan *fetched),
		failures: promauto.With(cfg.Registry).NewCounter(prometheus.CounterOpts{
			Name: "grapevine_history_write_failures_total",
			Help: "Failed attempts to write the history. They are repeated until one succeeds.",
		}),
	}
}

// Run records the status of the cluster until ctx ends. Each change is stored within a second.
// Reading the status regularly also lets diagnosis.Watch remember causes when nobody asks for it.
func (h *History) Run(ctx context.Context) {
	h.restore()
	batches := make(chan []Event)
	var writer sync.WaitGroup
	writer.Go(func() { h.writeBatches(ctx, batches) })
	fetcher := h.startFetcher(ctx, &writer)

	var recordedNews uint64
	var due time.Time
	for ctx.Err() == nil {
		start := time.Now()
		h.queue = append(h.queue, h.run.tick(start)...)
		news := h.cfg.ResultChanges()
		if news != recordedNews || !start.Before(due) {
			status := h.cfg.Status()
			if h.cfg.View != nil {
				h.recordChanges(h.cfg.View())
			}
			if !status.Time.Before(start) { // an older status may lack the news
				recordedNews = news
			}
			due = beat.Floor(start.Add(quietInterval))
		}
		h.queue = append(h.queue, h.takeChanged()...)
		queue := h.queue
		if h.sendQueue(batches) {
			fetcher.note(queue)
		}
		wake.Wait(ctx, beat.After(newsInterval))
	}

	close(batches)
	writer.Wait()
	h.queue = slices.Concat(h.queue, h.takeChanged(), h.run.end(time.Now()))
	_ = h.file.write(h.queue) // there is no time for another attempt
	h.file.close()
}

// sendQueue hands the queue to writeBatches, unless that is still writing. An empty one makes it replace a
// damaged file.
func (h *History) sendQueue(batches chan<- []Event) (isSent bool) {
	if len(h.queue) == 0 && !h.readDamage.Load() {
		return false
	}
	select {
	case batches <- h.queue:
		h.queue = nil
		return true
	default:
		h.trimQueue()
		return false
	}
}

// trimQueue replaces the oldest events of a full queue by one that says that they are missing.
func (h *History) trimQueue() {
	since := h.writingSince.Load()
	if len(h.queue) <= maxQueue || since == nil {
		return
	}
	h.queue = h.queue[len(h.queue)-maxQueue:]
	h.queue[0] = missingEvent(*since, time.Now(), queueOverflow)
}

// writeBatches writes batches of events, and fetched pieces, until the channel is closed.
func (h *History) writeBatches(ctx context.Context, batches <-chan []Event) {
	for {
		select {
		case piece := <-h.pieces:
			piece.done <- h.file.writeFetched(piece.events)
		case batch, isOpen := <-batches:
			if !isOpen {
				return
			}
			h.writingSince.Store(new(time.Now()))
			h.writeBatch(ctx, batch)
			h.writingSince.Store(nil)
		}
	}
}

// writeBatch repeats a failed write until ctx ends.
func (h *History) writeBatch(ctx context.Context, batch []Event) {
	if h.readDamage.Swap(false) && h.file.hasDamage() { // another file may have replaced it since
		level.Error(h.cfg.Logger).Log("msg", "the file of the history was damaged", "replaced", h.file.replace())
	}
	err := h.file.write(batch)
	if err == nil {
		return
	}
	level.Error(h.cfg.Logger).Log("msg", "storing the history failed; trying again until it succeeds", "err", err)
	for err != nil {
		h.failures.Inc()
		if !wake.Sleep(ctx, writeRetryInterval) {
			return
		}
		err = h.file.write(batch)
	}
	level.Info(h.cfg.Logger).Log("msg", "the history is stored again")
}
