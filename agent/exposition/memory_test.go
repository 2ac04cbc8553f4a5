package exposition

import (
	"bytes"
	"fmt"
	"strconv"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// largeNode has one family with 900 kB of text.
func largeNode(name string) clusterview.Node {
	f := gaugeFamily("large", "")
	for i := range 1000 {
		f.Series = append(f.Series, newSeries("id", fmt.Sprintf("%0900d", i)))
	}
	return reportingNode(name, &health.Schema{Families: []health.Family{f}}, make([]float64, len(f.Series))...)
}

// largestWrite notes the most that a slow client would have kept in memory.
type largestWrite struct {
	text bytes.Buffer
	size int
}

func (w *largestWrite) Write(p []byte) (int, error) {
	w.size = max(w.size, len(p))
	return w.text.Write(p)
}

func TestLargeFamiliesAreWrittenInPieces(t *testing.T) {
	v := newView(largeNode("a"), largeNode("b"), clusterview.Node{Name: "c"})
	r := newRenderer()
	var client largestWrite
	if err := r.Write(&client, v, Options{Timestamps: true}); err != nil {
		t.Fatal(err)
	}
	if client.size > largeBuffer {
		t.Errorf("a write has %d bytes", client.size)
	}
	if client.text.String() != decompress(t, Gzip, render(t, r, v, Options{Encoding: Gzip, Timestamps: true})) {
		t.Error("the text differs from the compressed response")
	}
}

// The labels of a node change before each scrape.
func TestOldTemplatesAreDropped(t *testing.T) {
	r := newRenderer()
	for range 12 {
		render(t, r, newView(largeNode("a")), Options{})
		if kept := len(r.cache.templates.families); kept > 6 {
			t.Fatalf("%d templates of 900 kB are kept", kept)
		}
	}
}

func TestTemplatesInUseAreKept(t *testing.T) {
	r := newRenderer()
	v := newView()
	for i := range 6 {
		v.Nodes = append(v.Nodes, largeNode(strconv.Itoa(i)))
	}
	render(t, r, v, Options{})
	before := r.cache.templates
	render(t, r, v, Options{Nodes: []string{"0"}})
	if r.cache.templates != before {
		t.Error("the scrape of one node has dropped the templates of the others")
	}
}
