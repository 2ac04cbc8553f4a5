package mesh

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"time"

	"github.com/go-kit/log/level"

	"github.com/grapevine-mesh/grapevine/internal/base/beat"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
)

const reloadInterval = 10 * time.Second

// reloadCredentials reads changed secrets and certificates until ctx ends.
func (m *Mesh) reloadCredentials(ctx context.Context) {
	for wake.Wait(ctx, beat.After(reloadInterval)) {
		_ = m.Reload() // the error has been logged
	}
}

// Reload puts changed secrets and certificates into use.
func (m *Mesh) Reload() error {
	changed, err := m.credentials.Reload()
	if err != nil {
		m.reloadError.Store(&err)
		m.counters.warn("the old keys and certificates stay in use", err)
		return err
	}
	m.reloadError.Store(nil)
	if !changed {
		return nil
	}
	m.transport.Reset()
	if err := m.membership.SetKeys(m.credentials.GossipKeys()); err != nil {
		return err
	}
	_ = level.Info(m.cfg.Logger).Log("msg", "changed keys or certificates are in use")
	return nil
}

// ID tells this mesh from those with other keys. It changes with the first key. Meshes without a key file are not
// told apart.
func (m *Mesh) ID() string {
	sum := sha256.Sum256(append([]byte("mesh id "), m.credentials.EchoKeys()[0]...))
	return hex.EncodeToString(sum[:8])
}

// EchoKeys returns the keys that echo packets are signed with.
func (m *Mesh) EchoKeys() [][]byte { return m.credentials.EchoKeys() }
