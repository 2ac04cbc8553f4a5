package membership

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const (
	// alonePause is the pause between attempts to join while this node knows no other.
	alonePause = 2 * time.Second
	// basePause is the pause while it looks for members that it has lost. It grows by
	// memberPause for each member, so that a large cluster does not flood a dead seed.
	basePause   = 30 * time.Second
	memberPause = 100 * time.Millisecond
	// aloneTime is how long a node that was given seeds may be alone before it
	// says why.
	aloneTime = 15 * time.Second
	// upgradeTime replaces aloneTime if other agents have left. An upgrade of a small cluster may replace
	// all of them at once, and their nodes have to pull the image.
	upgradeTime = 2 * time.Minute
	// searchDelay is how long a node is alone before it looks for further seeds, and the pause until it does
	// so again.
	searchDelay   = 10 * time.Second
	searchTimeout = 5 * time.Second
	// returnTime is how long after its start a node corrects others that know an earlier
	// address of it. Version 0.1.0 accepts the new one only after it has forgotten the node,
	// which takes a minute. If one knows another address after returnTime, there is another agent
	// with the name of this one.
	returnTime = 2 * time.Minute
)

// seeker looks for other nodes. It belongs to one goroutine.
type seeker struct {
	*Membership
	// sources have host[:port] of nodes. Each seed is a source. The last source has the
	// nodes that an earlier run knew, or those that FindSeeds has found.
	sources    [][]string
	lastSource int       // index of the one that was used last
	aloneSince time.Time // since when no other node has been known
	started    time.Time
	searched   time.Time // when FindSeeds was called last
}

// seekNodes joins nodes until ctx ends: the seeds, and those that an earlier run
// knew while this node is alone.
func (m *Membership) seekNodes(ctx context.Context, remembered []string) {
	s := seeker{Membership: m, aloneSince: m.cfg.Now(), started: m.cfg.Now()}
	for _, seed := range m.cfg.Seeds {
		s.sources = append(s.sources, []string{seed})
	}
	s.sources = append(s.sources, remembered)
	for {
		others := len(m.aliveAddresses()) - 1
		err := s.joinNext(ctx, others)
		pause := alonePause
		if others > 0 {
			pause = basePause + time.Duration(others)*memberPause
			s.aloneSince = m.cfg.Now()
			s.sources[len(s.sources)-1] = nil // serf knows more members than were remembered
		}
		if s.correctAddress() {
			pause = alonePause
		}
		if others == 0 {
			s.findSeeds(ctx)
		}
		var alone health.Result
		if len(m.cfg.Seeds) > 0 && err != nil && m.cfg.Now().Sub(s.aloneSince) > m.timeToBeAlone() {
			alone = explainJoinError(err)
		}
		m.aloneReason.Store(&alone)
		if !wake.Sleep(ctx, pause/2+rand.N(pause/2)) {
			return
		}
	}
}

// timeToBeAlone returns how long this node may be alone before it says why.
func (m *Membership) timeToBeAlone() time.Duration {
	for _, member := range m.Members() {
		if member.State == clusterview.Left {
			return upgradeTime
		}
	}
	return aloneTime
}

func explainJoinError(err error) health.Result {
	r := health.Result{Status: health.Warning}
	summary := "no other node answers"
	if strings.Contains(err.Error(), "no installed keys") { // memberlist has no variable for this error
		summary = "no other node accepts the key or the --mesh.cluster of this agent"
		r.Form = fault.OtherKey
	}
	r.Describe(summary, err.Error())
	return r
}

// findSeeds looks for further seeds if the known ones have not answered for a while.
func (s *seeker) findSeeds(ctx context.Context) {
	now := s.cfg.Now()
	if s.cfg.FindSeeds == nil || now.Sub(s.aloneSince) < searchDelay || now.Sub(s.searched) < searchDelay {
		return
	}
	s.searched = now
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	found, err := s.cfg.FindSeeds(ctx)
	fmt.Fprintf(s.cfg.Log, "[DEBUG] found %d further seeds: %v\n", len(found), err)
	if len(found) > 0 {
		s.sources[len(s.sources)-1] = found
	}
}

// correctAddress exchanges members with a random node if others know an earlier address of
// this one. Then that node learns the new address, and tells it to the others. It reports whether
// this may be needed again.
func (s *seeker) correctAddress() bool {
	if s.cfg.Now().Sub(s.started) > returnTime || len(s.otherAddresses()) == 0 {
		return false
	}
	alive := s.aliveAddresses()
	delete(alive, s.advertised)
	for address := range alive { // the order is random
		err := s.Join(address)
		fmt.Fprintf(s.cfg.Log, "[DEBUG] telling the new address to %s: %v\n", address, err)
		break
	}
	return true
}

// joinNext joins one node, if there is an address to try.
func (s *seeker) joinNext(ctx context.Context, others int) error {
	address, err := s.nextAddress(ctx)
	if address == "" {
		return err
	}
	if others == 0 {
		err = s.Join(address)
	} else {
		// The address of a Service is never that of a member, so it is tried for as long as the agent runs.
		// Serf would announce each of these joins to all members.
		_, err = s.serf.Memberlist().Join([]string{address})
	}
	fmt.Fprintf(s.cfg.Log, "[DEBUG] join %s: %v\n", address, err)
	return err
}

// nextAddress draws an address that does not belong to a living member, from the next
// source that has one. So a name that leads to many dead addresses does not keep
// the other seeds from being tried. The error is that of a source that could not be
// resolved.
func (s *seeker) nextAddress(ctx context.Context) (string, error) {
	alive := s.aliveAddresses()
	var resolveErr error
	for range s.sources {
		s.lastSource = (s.lastSource + 1) % len(s.sources)
		var candidates []string
		for _, address := range s.sources[s.lastSource] {
			resolved, err := s.resolve(ctx, address)
			if err != nil {
				resolveErr = err
			}
			for _, r := range resolved {
				if !alive[r.String()] {
					candidates = append(candidates, r.String())
				}
			}
		}
		if len(candidates) > 0 {
			return candidates[rand.N(len(candidates))], nil
		}
	}
	return "", resolveErr
}

// errBusy is returned instead of waiting for another attempt.
var errBusy = errors.New("another node is being joined")

// Join exchanges all members with the node at an address.
func (m *Membership) Join(address string) error {
	if !m.joining.TryLock() {
		return errBusy
	}
	defer m.joining.Unlock()
	_, err := m.serf.Join([]string{address}, true)
	var list interface{ WrappedErrors() []error }
	if errors.As(err, &list) {
		return list.WrappedErrors()[0] // there is one for each address
	}
	return err
}

// Alone says why this node has found no other one although it was given seeds.
// The result is empty if it has found one.
func (m *Membership) Alone() health.Result {
	reason := m.aloneReason.Load()
	if reason == nil || len(m.aliveAddresses()) > 1 {
		return health.Result{}
	}
	return *reason
}

// aliveAddresses returns the addresses of the living members, this one included.
func (m *Membership) aliveAddresses() map[string]bool {
	alive := map[string]bool{m.advertised: true}
	for _, member := range m.Members() {
		if member.State == clusterview.Alive {
			alive[member.Gossip] = true
		}
	}
	return alive
}
