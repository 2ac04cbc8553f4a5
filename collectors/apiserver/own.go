package apiserver

import (
	"net"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// ownServer is the API server of this node.
type ownServer struct {
	isExpected bool               // the node should have one, even if it is not found
	instance   nodefiles.Instance // as last found
	host       string             // host:port that leads only to it; empty: it has never been found
	searchedAt time.Time
}

// searchInterval is how often its flags are read again.
const searchInterval = time.Minute

// search keeps what is known of an API server that is no longer found, because it may have crashed.
func (o *ownServer) search(files nodefiles.Files, now time.Time) {
	o.searchedAt = now
	if instance, err := files.StaticPod("kube-apiserver"); err == nil {
		o.isExpected = true
		o.instance = instance
		o.chooseHost()
	}
}

// update follows an API server that starts later or gets other flags, and a virtual address that moves to another node.
func (o *ownServer) update(files nodefiles.Files, now time.Time) {
	if o.isExpected && now.Sub(o.searchedAt) >= searchInterval {
		o.search(files, now)
	}
	if o.host != "" {
		o.chooseHost()
	}
}

func (o *ownServer) chooseHost() {
	o.host = strings.TrimPrefix(kube.LocalServer(o.instance), "https://")
}

// listensAt reports whether a loopback address is that of this API server. Otherwise it is that of a proxy.
func (o *ownServer) listensAt(loopback string) bool {
	if o.host == "" {
		return o.isExpected
	}
	host, port, _ := net.SplitHostPort(loopback)
	_, ownPort, _ := net.SplitHostPort(o.host)
	bound := net.ParseIP(o.instance.Flags["bind-address"])
	switch {
	case port != ownPort:
		return false
	case bound == nil || bound.IsUnspecified():
		return true
	case host == "localhost":
		return bound.IsLoopback()
	}
	return bound.Equal(net.ParseIP(host))
}
