package web

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/grapevine-mesh/grapevine/agent/exposition"
	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

// filter is what the parameters of a scrape select: node=, shard= and collect[]=. The
// first and the last may be repeated; without them all are selected.
type filter struct {
	nodes  []string
	shard  exposition.Shard
	checks []string
}

// wholeCluster reports whether f selects every node.
func (f filter) wholeCluster() bool { return len(f.nodes) == 0 && f.shard.Of < 2 }

// causes reports whether f selects the root causes. They belong to no node and
// no check, so the first shard has them for all.
func (f filter) causes() bool { return len(f.nodes) == 0 && len(f.checks) == 0 && f.shard.Index == 0 }

// String returns the same text for filters that select the same.
func (f filter) String() string { return fmt.Sprintf("%q %v %q", f.nodes, f.shard, f.checks) }

var checkName = lazy.MustCompile(`^[a-z][a-z0-9_-]{0,62}$`)

// parseFilter reads the query. Nodes and checks that are not known select nothing,
// because other versions may have them.
func parseFilter(r *http.Request) (filter, error) {
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return filter{}, fmt.Errorf("query: %w", err)
	}
	f := filter{nodes: query["node"], checks: query["collect[]"]}
	if query.Has("shard") {
		f.shard, err = parseShard(query.Get("shard"))
		if err != nil {
			return filter{}, err
		}
	}
	if slices.Contains(f.nodes, "") {
		return filter{}, errors.New("node= is empty: give the name of a node or leave it out")
	}
	for _, name := range f.checks {
		if !checkName.MatchString(name) {
			return filter{}, fmt.Errorf("collect[]=%q is not the name of a check, such as etcd", name)
		}
	}
	return f, nil
}

// maxShards is more than any cluster needs.
const maxShards = 1000

// parseShard reads i/n, with i from 0 to n-1.
func parseShard(text string) (exposition.Shard, error) {
	before, after, _ := strings.Cut(text, "/")
	index, indexErr := strconv.Atoi(before)
	shards, shardsErr := strconv.Atoi(after)
	if indexErr != nil || shardsErr != nil || shards < 1 || shards > maxShards || index < 0 || index >= shards {
		return exposition.Shard{}, fmt.Errorf("shard=%.20q is not i/n with i from 0 to n-1 and n up to %d", text, maxShards)
	}
	return exposition.Shard{Index: index, Of: shards}, nil
}
