package membership

import (
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/serf/serf"
)

const (
	// namesakeTime is how long an agent counts after it was last heard of. While it is alone, it
	// tries to join others every two seconds.
	namesakeTime = 30 * time.Second
	maxNamesakes = 20
)

// namesakes are other agents that have the name of this node. Serf ignores them, so if all
// agents have the same name, each one seems to be alone.
type namesakes struct {
	mu   sync.Mutex
	seen map[string]time.Time // when each was last heard of, by host:port
}

func (n *namesakes) add(s *serf.Member, now time.Time) {
	address := net.JoinHostPort(s.Addr.String(), strconv.Itoa(int(s.Port)))
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.seen == nil {
		n.seen = map[string]time.Time{}
	}
	if _, known := n.seen[address]; known || len(n.seen) < maxNamesakes {
		n.seen[address] = now
	}
}

// recent returns the agents that have been heard of lately, and removes the others.
func (n *namesakes) recent(now time.Time) []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	maps.DeleteFunc(n.seen, func(_ string, last time.Time) bool { return now.Sub(last) > namesakeTime })
	return slices.Sorted(maps.Keys(n.seen))
}

// otherAddresses returns the addresses at which others have lately known a node with the name
// of this one, except for its own.
func (m *Membership) otherAddresses() []string {
	addresses := m.namesakes.recent(m.cfg.Now())
	return slices.DeleteFunc(addresses, func(address string) bool { return address == m.advertised })
}

// Namesakes returns the host:port of the other agents that have the name of this node. It
// returns none if there is a member with another name: such a member may remember an earlier
// address of this node, and the store tells which agents are running.
func (m *Membership) Namesakes() []string {
	addresses := m.otherAddresses()
	if len(addresses) == 0 || len(m.serf.Members()) > 1 {
		return nil
	}
	return addresses
}
