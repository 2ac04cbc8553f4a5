package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"runtime"
	"runtime/debug"
	"sync"
	"time"

	"github.com/go-kit/log"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/exposition"
	"github.com/grapevine-mesh/grapevine/agent/web"
	"github.com/grapevine-mesh/grapevine/test/bench/fleet"
)

// changePath is where a POST gives all nodes new values.
const changePath = "/change"

// serveOptions are the flags of the command serve.
type serveOptions struct {
	nodes    int
	listen   string
	interval time.Duration // between the snapshots of a node; 0: there are new ones only after a POST
}

// serveCommand returns the command that responds as the agent of a simulated cluster does.
func serveCommand() *cobra.Command {
	var o serveOptions
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "Serve the metrics and the status page of a simulated cluster",
		Args:  cobra.NoArgs,
		RunE: runs(func(ctx context.Context, stdout, stderr io.Writer) error {
			if o.nodes < 1 || o.interval < 0 {
				return errors.New("--nodes must be at least 1, and --change-interval at least 0s")
			}
			debug.SetGCPercent(35) // as grapevine agent does
			runtime.GOMAXPROCS(1)  // the same
			return o.serve(ctx, stdout, stderr)
		}),
	}
	cmd.Flags().IntVar(&o.nodes, "nodes", 1000, "Number of nodes in the cluster.")
	cmd.Flags().StringVar(&o.listen, "listen", "127.0.0.1:0", "Address to listen on.")
	cmd.Flags().DurationVar(&o.interval, "change-interval", 15*time.Second,
		"How often each node has new values, one node after the other; 0s: only after a POST to "+changePath+", for all nodes.")
	return cmd
}

// agentHandler returns the web interface of an agent whose mesh consists of the nodes of f.
func agentHandler(f *fleet.Fleet, logger log.Logger) http.Handler {
	reg := prometheus.NewRegistry()
	reg.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	h, _ := web.New(web.Config{
		Node:      f.View().Self,
		View:      f.View,
		Diagnosis: diagnosis.NewWatch(diagnosis.New(nil), f.View, "bench", ""),
		Local:     reg,
		Renderer:  exposition.New(reg),
		Ready:     func() error { return nil },
		Reload:    func() error { return errors.New("there is no configuration") },
		Logger:    logger,
		Registry:  reg,
		Shared:    reg,
	})
	return h
}

// serve prints its URL, and serves until ctx ends.
func (o *serveOptions) serve(ctx context.Context, stdout, stderr io.Writer) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	f := fleet.New(o.nodes)
	mux := http.NewServeMux()
	logger := log.NewLogfmtLogger(log.NewSyncWriter(stderr))
	mux.Handle("/", agentHandler(f, logger))
	mux.HandleFunc("POST "+changePath, func(http.ResponseWriter, *http.Request) { f.ChangeAll() })
	listener, err := net.Listen("tcp", o.listen)
	if err != nil {
		return fmt.Errorf("listening: %w", err)
	}
	fmt.Fprintf(stdout, "%shttp://%s\n", addressKey, listener.Addr())
	var changes sync.WaitGroup
	if o.interval > 0 {
		changes.Go(func() { f.Run(ctx, o.interval) })
	}
	err = web.Serve(ctx, listener, mux, "", logger)
	cancel()
	changes.Wait()
	return err
}

// addressKey begins the line with the URL of serve.
const addressKey = "address="
