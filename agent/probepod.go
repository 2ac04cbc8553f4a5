package agent

import (
	"context"
	"strconv"
	"sync"
	"time"

	"github.com/go-kit/log/level"

	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
)

// probePodInterval is the pause between two searches for the probe pod.
const probePodInterval = 5 * time.Second

// followProbePod uses the probe pod of this node whenever one runs, until ctx ends.
func (a *Agent) followProbePod(ctx context.Context) {
	if a.echo.Addr().Addr().IsLoopback() {
		return // it must not open a port to the network
	}
	for {
		if pod := probepod.Find(a.cfg.Paths, a.cfg.ProbeNamespace); pod != nil {
			if err := a.useProbePod(ctx, pod); err != nil {
				level.Warn(a.cfg.Logger).Log("msg", "cannot use the probe pod", "err", err)
			}
		}
		if !wake.Sleep(ctx, probePodInterval) {
			return
		}
	}
}

// useProbePod responds to probes in the network of a pod, and offers it to the checks, for as long as it works.
func (a *Agent) useProbePod(ctx context.Context, pod *probepod.Pod) error {
	var waiting sync.WaitGroup
	defer waiting.Wait()
	defer pod.Close()
	responder := a.echo.InNetwork(pod.Control)
	if err := responder.Listen(":" + strconv.Itoa(probepod.Port)); err != nil {
		return err
	}
	a.probePod.Store(pod)
	running, stop := context.WithCancel(ctx)
	defer stop()
	waiting.Go(func() {
		pod.Wait(ctx)
		stop()
		a.probePod.Store(nil)
		if ctx.Err() == nil {
			_ = a.announce() // at once, before the address is gone; the next publication tries again
		}
	})
	return responder.Run(running)
}
