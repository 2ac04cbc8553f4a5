package exposition

import (
	"bytes"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// Cached responses are correct after a node has left, come back, restarted or got
// other series, after the cache was dropped, and with or without timestamps.
func TestChangesBetweenScrapes(t *testing.T) {
	full := largeView(60, 100)
	replaceNode33 := func(n clusterview.Node) clusterview.View {
		v := full
		v.Nodes = slices.Clone(full.Nodes)
		v.Nodes[33] = n
		return v
	}
	silent := replaceNode33(clusterview.Node{Name: "node-0033", Age: time.Minute})
	otherSeries := replaceNode33(reportingNode("node-0033", &health.Schema{Families: []health.Family{gaugeFamily("grapevine_other", "", newSeries())}}, 5))
	fewer := full
	fewer.Nodes = slices.Delete(slices.Clone(full.Nodes), 10, 11)

	r := newRenderer()
	for i, v := range []clusterview.View{full, silent, full, otherSeries, silent, fewer, full, changed(full, 7), fewer, {}, full, full} {
		if i == 6 {
			r.dropCache()
		}
		timestamps := i%2 == 0
		got := decompress(t, Gzip, render(t, r, v, Options{Encoding: Gzip, Timestamps: timestamps}))
		if diff := cmp.Diff(render(t, newRenderer(), v, Options{Timestamps: timestamps}), got); diff != "" {
			t.Fatalf("view %d (-without cache +with cache):\n%.2000s", i, diff)
		}
	}
}

// The reports are cached, the live gauges are not.
func TestAgeIsNotCached(t *testing.T) {
	r := newRenderer()
	v := largeView(3, 10)
	o := Options{Encoding: Gzip}
	render(t, r, v, o)
	before := r.cache.responses[Text][Gzip].text
	v.Nodes[1].Age = time.Minute
	v.Nodes[1].Up = false
	text := decompress(t, Gzip, render(t, r, v, o))
	for _, want := range []string{`grapevine_node_snapshot_age_seconds{node="node-0001"} 60`, `grapevine_node_up{node="node-0001"} 0`} {
		if !strings.Contains(text, want+"\n") {
			t.Errorf("no %q in:\n%s", want, text)
		}
	}
	if r.cache.responses[Text][Gzip].text != before {
		t.Error("the reports were rendered again, although none has changed")
	}
}

// slowClient reads nothing until mayRead is closed.
type slowClient struct {
	started chan struct{} // closed when the response begins
	mayRead chan struct{}
	once    sync.Once
	bytes.Buffer
}

func (s *slowClient) Write(p []byte) (int, error) {
	s.once.Do(func() {
		close(s.started)
		<-s.mayRead
	})
	return s.Buffer.Write(p)
}

// A slow client does not delay others, and gets the view that it asked for.
func TestSlowClient(t *testing.T) {
	for _, e := range []Encoding{Identity, Gzip, Zstd} {
		r := newRenderer()
		v := largeView(300, 200)
		o := Options{Encoding: e}
		slow := &slowClient{started: make(chan struct{}), mayRead: make(chan struct{})}
		done := make(chan error)
		go func() { done <- r.Write(slow, v, o) }()
		<-slow.started
		next := v
		for range 3 {
			next = changed(next, 1)
			render(t, r, next, o)
		}
		close(slow.mayRead)
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		if decompress(t, e, slow.String()) != render(t, newRenderer(), v, Options{}) {
			t.Errorf("%v: the slow client got something else than the view it asked for", e)
		}
	}
}

// Scrapes of all kinds at the same time, while schemas change, are each complete
// and consistent.
func TestConcurrentScrapes(t *testing.T) {
	r := newRenderer()
	views := []clusterview.View{smallView(), mixedView(), largeView(20, 50), {}}
	var scrapers sync.WaitGroup
	for i := range 8 {
		scrapers.Go(func() {
			for j := range 60 {
				v := views[(i+j)%len(views)]
				o := Options{Format: Format(j % 2), Encoding: Encoding(j % 3), Timestamps: j%4 < 2}
				if j%5 == 0 {
					o.Nodes = []string{"a"}
				}
				var b bytes.Buffer
				if err := r.Write(&b, v, o); err != nil {
					t.Error(err)
				}
				text := decompress(t, o.Encoding, b.String())
				if n := strings.Count(text, "\ngrapevine_node_up{"); o.Nodes == nil && n != len(v.Nodes) {
					t.Errorf("%d nodes of %d:\n%s", n, len(v.Nodes), text)
				}
				if o.Format == Text {
					parse(t, text)
				}
			}
		})
	}
	scrapers.Wait()
}
