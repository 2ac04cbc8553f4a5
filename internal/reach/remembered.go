package reach

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	"k8s.io/client-go/rest"

	"github.com/grapevine-mesh/grapevine/internal/base/savedfile"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// maxClusters is how many files the cache has at most.
const maxClusters = 1000

// remembered is the file about one cluster. It has no credentials.
type remembered struct {
	MeshID string           `json:"mesh_id"` // "" for agents up to version 0.3.0
	HasTLS bool             `json:"tls"`
	Nodes  []rememberedNode `json:"nodes"`
}

type rememberedNode struct {
	Name string `json:"name"`
	Web  string `json:"web"` // IP address and port
}

// Key is equal for configurations that lead to the same API server, for all users. The address is not
// enough: tunnels to many clusters begin at 127.0.0.1.
func Key(config *rest.Config) string {
	var proxy *url.URL
	if config.Proxy != nil {
		proxy, _ = config.Proxy(&http.Request{URL: &url.URL{}}) // that of a kubeconfig is a constant
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q %q", config.Host, config.ServerName, config.CAFile, config.CAData, proxy.Redacted()))
	return fmt.Sprintf("%x", sum[:16])
}

func (c Cluster) cacheFile() string { return filepath.Join(c.CacheDir, Key(c.Config)+".json") }

// remember saves some of the nodes that an agent knows. A failure is ignored, because the command has its answer.
func (c Cluster) remember(a *Agent) {
	if c.CacheDir == "" {
		return
	}
	var targets []target
	for _, n := range a.identity.Nodes {
		if t, ok := directTarget(rememberedNode{n.Node, n.Web}); ok {
			t.isReady = n.Up
			targets = append(targets, t)
		}
	}
	now := remembered{MeshID: text.Clip(a.identity.MeshID, maxMessage), HasTLS: a.hasTLS}
	for _, t := range choose(targets) {
		now.Nodes = append(now.Nodes, rememberedNode{t.node, t.address()})
	}
	before, _ := savedfile.Load[remembered](c.cacheFile())
	if !reflect.DeepEqual(now, before) && savedfile.Save(c.cacheFile(), now) == nil {
		removeOldest(c.CacheDir, maxClusters)
	}
}

func directTarget(n rememberedNode) (_ target, ok bool) {
	address, err := netip.ParseAddrPort(n.Web)
	return target{node: text.Clip(n.Name, 253), ip: address.Addr().String(), port: fmt.Sprint(address.Port())}, err == nil
}

// removeOldest keeps the files that were written last.
func removeOldest(dir string, keep int) {
	entries, _ := os.ReadDir(dir)
	if len(entries) <= keep {
		return
	}
	written := map[string]time.Time{}
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil {
			written[entry.Name()] = info.ModTime()
		}
	}
	slices.SortFunc(entries, func(a, b os.DirEntry) int { return written[b.Name()].Compare(written[a.Name()]) })
	for _, entry := range entries[keep:] {
		_ = os.Remove(filepath.Join(dir, entry.Name()))
	}
}

var errNoneRemembered = errors.New("no node has been seen before")

// connectDirectly asks the nodes that were seen before. It does not use the kubeconfig.
func (c Cluster) connectDirectly(ctx context.Context, timeout time.Duration) (*Agent, error) {
	var known remembered
	if c.CacheDir != "" {
		known, _ = savedfile.Load[remembered](c.cacheFile()) // a damaged file is replaced after the next answer
	}
	var routes []route
	for _, n := range known.Nodes[:min(len(known.Nodes), maxTargets)] {
		if t, ok := directTarget(n); ok {
			routes = append(routes, route{target: t, way: Direct, ask: func(ctx context.Context) (*Agent, error) { return c.askDirectly(ctx, t, known) }})
		}
	}
	if len(routes) == 0 {
		return nil, errNoneRemembered
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	agent, failures := firstAnswer(ctx, routes)
	if agent == nil {
		first := failures[0]
		return nil, fmt.Errorf("no node that was seen before answers for it: %s at %s: %w", first.target.node, first.target.address(), first.err)
	}
	return agent, nil
}

// askDirectly expects another machine at the address, as in another network with the same private addresses. So it
// sends the agents' password only with TLS, and checks who answers.
func (c Cluster) askDirectly(ctx context.Context, t target, known remembered) (_ *Agent, err error) {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", t.address())
	}
	agent := &Agent{Way: Direct, URL: &url.URL{Scheme: "http", Host: t.address()}, target: t}
	if known.HasTLS {
		if agent.Client, err = c.NewClient(dial); err == nil {
			err = agent.readStatusWithTLS(ctx)
		}
	} else {
		agent.Client = &http.Client{Transport: &http.Transport{DialContext: dial, IdleConnTimeout: time.Minute}, CheckRedirect: refuseRedirect}
		err = agent.readStatus(ctx)
	}
	switch {
	case errors.Is(err, errPassword) && !known.HasTLS:
		return nil, fmt.Errorf("it expects a password, which is sent without TLS only with --url=%s", t.address())
	case err != nil:
		return nil, err
	case agent.identity.MeshID != known.MeshID || agent.identity.Node != t.node:
		return nil, errors.New("the agent there has another name or another key, so it may be of another cluster")
	}
	return agent, nil
}
