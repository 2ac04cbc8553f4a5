package real

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/grapevine-mesh/grapevine/test/try"
)

// startTimeout limits each start whose context has no earlier deadline. It is much more
// than an API server needs on a busy machine.
const startTimeout = 10 * time.Minute

// awaitReady calls probe until it returns nil. It returns an error when the process has
// ended, after startTimeout, or when ctx ends.
func awaitReady(ctx context.Context, p *Process, probe func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	errEnded := errors.New("it has ended")
	err := try.Every(50*time.Millisecond).Wait(ctx, p.command.Name+" is ready", func(ctx context.Context) error {
		err := probeOnce(ctx, probe)
		if !p.Running() {
			return try.GiveUp(errEnded)
		}
		return err
	})
	switch {
	case err == nil:
		return nil
	case !errors.Is(err, errEnded):
		return fmt.Errorf("%w; its last output:\n%s", err, p.lastLines())
	case failedToListen(p):
		return fmt.Errorf("%w: %w", errPortTaken, p.exitError())
	}
	return p.exitError()
}

func probeOnce(ctx context.Context, probe func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	return probe(ctx)
}

// answersOK returns a probe that succeeds when url responds with status 200.
func answersOK(client *http.Client, url string) func(context.Context) error {
	return func(ctx context.Context) error {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		if err != nil {
			return err
		}
		resp, err := client.Do(req)
		if err != nil {
			return err
		}
		defer func() { _ = resp.Body.Close() }()
		body, err := io.ReadAll(io.LimitReader(resp.Body, 1<<16))
		if err != nil {
			return fmt.Errorf("reading %s: %w", url, err)
		}
		if resp.StatusCode != http.StatusOK {
			return fmt.Errorf("%s responds with %s: %.200s", url, resp.Status, body)
		}
		return nil
	}
}

// plainClient returns a client that keeps no connections. So it leaves no goroutines
// behind, and a server that has been restarted gets a new connection.
func plainClient() *http.Client {
	return &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
}
