package web

import (
	"errors"
	"fmt"
	"net/http"
	_ "net/http/pprof" // registers the profiles of Go's runtime with http.DefaultServeMux
	"net/netip"

	"github.com/go-kit/log/level"

	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
)

// healthy answers 200 as long as this process serves. It does not depend on the state of
// the cluster, because restarting the agent would not repair that.
func (s *server) healthy(w http.ResponseWriter, _ *http.Request) {
	fmt.Fprintln(w, "Grapevine is healthy.")
}

func (s *server) ready(w http.ResponseWriter, _ *http.Request) {
	if err := s.Ready(); err != nil {
		http.Error(w, "Grapevine is not ready: "+err.Error(), http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, "Grapevine is ready.")
}

func (s *server) reload(w http.ResponseWriter, r *http.Request) {
	level.Info(s.Logger).Log("msg", "Reload requested over HTTP", "peer", r.RemoteAddr)
	if err := s.Reload(); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	fmt.Fprintln(w, "Configuration reloaded.")
}

// forget removes the node that node= names from the whole cluster.
func (s *server) forget(w http.ResponseWriter, r *http.Request) {
	node := r.URL.Query().Get("node")
	if err := s.Forget(node); err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	level.Info(s.Logger).Log("msg", "Node forgotten", "name", node)
	fmt.Fprintf(w, "%s is forgotten by all nodes that this one reaches.\n", node)
}

func (s *server) testMessage(w http.ResponseWriter, r *http.Request) {
	deliveries, err := s.SendTest(r.Context())
	if err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	level.Info(s.Logger).Log("msg", "Test message requested over HTTP", "peer", r.RemoteAddr)
	writeJSON(w, deliveries)
}

func refuseCommandLine(w http.ResponseWriter, _ *http.Request) {
	http.Error(w, "the command line is not shown: its URLs may contain passwords", http.StatusForbidden)
}

// localOnly answers 403 to clients that are not on this host.
func localOnly(h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := checkLocal(r); err != nil {
			http.Error(w, err.Error(), http.StatusForbidden)
			return
		}
		h(w, r)
	}
}

// checkLocal returns why a request does not count as one from this host, or nil.
func checkLocal(r *http.Request) error {
	if !hostaddr.IsLoopback(r.RemoteAddr) {
		return errors.New("only allowed on the node itself: log in there, and use a loopback address")
	}
	// A browser on this host must not send requests for the page of another site, even if
	// the name of that site resolves to this host.
	host := hostaddr.Host(r.Host)
	_, err := netip.ParseAddr(host)
	isAddress := err == nil
	if host != "localhost" && !isAddress {
		return errors.New("only answered for localhost")
	}
	if err := http.NewCrossOriginProtection().Check(r); err != nil {
		return err
	}
	// With a proxy on this host, every client looks local.
	for _, header := range []string{"Forwarded", "X-Forwarded-For", "X-Real-Ip"} {
		if r.Header.Get(header) != "" {
			return errors.New("not answered through a proxy")
		}
	}
	return nil
}
