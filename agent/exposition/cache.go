package exposition

import (
	"slices"
	"sync"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// cacheLifetime is how long a cache is used. Then all of it is dropped, which is
// simpler than to track what is still needed. The next scrape takes as long as
// the first one.
const cacheLifetime = 10 * time.Minute

// cache holds what is used again in the next scrape.
type cache struct {
	mu        sync.Mutex // guards the templates
	templates *templateCache
	responses [len(formats)][Zstd + 1]cachedResponse
}

// cachedResponse is what all nodes reported, compressed.
type cachedResponse struct {
	mu         sync.Mutex      // held while the response is rendered
	text       *compressedText // nil if there is none yet
	timestamps bool            // whether text has them
	snapshots  []*health.Snapshot
}

// currentCache returns the cache, and creates it if there is none.
func (r *Renderer) currentCache() *cache {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.cache == nil {
		r.cache = &cache{templates: newTemplateCache()}
		time.AfterFunc(cacheLifetime, r.dropCache)
	}
	return r.cache
}

func (r *Renderer) dropCache() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.cache = nil
	dropIdleCompressors()
}

// maxUnusedTemplates is how many bytes of templates are kept for schemas that no node has any longer.
const maxUnusedTemplates = 4 << 20

// trim drops the templates if too many are unused, as when a large family often gets other labels.
func (c *cache) trim(allNodes []clusterview.Node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.templates.unusedMemory(allNodes) > maxUnusedTemplates {
		c.templates = newTemplateCache()
	}
}

// compressReports returns what the nodes report, compressed. It comes from the
// cache if no node has reported since the last scrape. Of several scrapes at the
// same time, one does the work and the others wait for it.
func (r *Renderer) compressReports(v clusterview.View, o Options) *compressedText {
	if !o.wholeCluster() || len(o.Checks) > 0 {
		return r.newDocument(v, o).compress(o.Encoding)
	}
	snapshots := make([]*health.Snapshot, len(v.Nodes))
	for i := range v.Nodes {
		snapshots[i] = v.Nodes[i].Snapshot
	}
	cached := &r.currentCache().responses[o.Format][o.Encoding]
	cached.mu.Lock()
	defer cached.mu.Unlock()
	if cached.text == nil || cached.timestamps != o.Timestamps || !slices.Equal(cached.snapshots, snapshots) {
		cached.text = r.newDocument(v, o).compress(o.Encoding)
		cached.timestamps = o.Timestamps
		cached.snapshots = snapshots
	}
	return cached.text
}
