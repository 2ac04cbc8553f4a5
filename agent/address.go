package agent

import (
	"context"
	"errors"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/beat"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
)

// ErrMoved is returned by Run when the address of this host is not the one that the other nodes know. It
// has changed, the network was not up when the agent started, or the others reach this host at another one
// than the default route suggests. A new agent announces the right one.
var ErrMoved = errors.New("other nodes reach this host at another address than the agent has told them")

// addressInterval is how often the agent checks whether the address has changed.
const addressInterval = 5 * time.Second

// watchAddress returns ErrMoved when the address has changed, or nil when ctx ends.
func (a *Agent) watchAddress(ctx context.Context) error {
	for wake.Wait(ctx, beat.After(addressInterval)) {
		if a.mesh.Moved() {
			return ErrMoved
		}
	}
	return nil
}
