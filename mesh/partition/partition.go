// Package partition finds out which nodes cannot be reached, and whether the cluster
// is partitioned.
//
// While the frames of a node arrive in time, nothing has to be done. A node
// whose frame is late is probed directly. If several nodes are lost at the same
// time, they are the other side of a partition. A node that is lost alone, or that
// refuses connections, is down. A node that answers with another key is not lost.
package partition

import (
	"cmp"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// Member is what is known of another node.
type Member struct {
	Name          string
	FirstHeard    time.Time     // when this node first heard of it
	LastSeen      time.Time     // when it was last known to be up; zero if it has never sent a frame
	Lease         time.Duration // of its newest frame; zero if it has never sent one
	GossipFailed  bool          // the gossip reports it as failed
	InMaintenance bool          // it has announced that it may be away
	HasNoAddress  bool          // only its frames are known, so it cannot be probed
	WasSilent     bool          // its newest frame is from before this agent started
	Probes        Probes
}

// Probes are the results of probing a node directly.
type Probes struct {
	LastAnswer time.Time // zero if it has never answered
	Failures   int       // since the last answer
	Refused    bool      // the host is up and refused the last connection: the agent does not run
	OtherKey   bool      // the agent answered the last probe, but with a key that this one does not accept
}

const (
	// firstFrameTimeout is how long a new member may take to send its first frame.
	firstFrameTimeout = 15 * time.Second
	// answerValidity is how long a node counts as reached after it has answered a
	// probe.
	answerValidity = 10 * time.Second
	// maxFailures is the number of failed probes in a row after which a node is lost.
	maxFailures = 3
	// answerPause is how long after an answer a node need not be probed again. Then there is
	// time for maxFailures further probes before the answer expires.
	answerPause = answerValidity - maxFailures*probeInterval
	// sameEvent is the longest time between the last signs of two nodes that were
	// lost by the same event.
	sameEvent = 15 * time.Second
)

// Evaluate returns which nodes self reaches, and which of the others are lost
// together.
func Evaluate(self string, members []Member, now time.Time) clusterview.Partition {
	p := clusterview.Partition{Reached: []string{self}}
	var lost []*Member
	for i := range members {
		m := &members[i]
		switch {
		case !m.isLost(now):
			p.Reached = append(p.Reached, m.Name)
		case m.InMaintenance || m.Probes.Refused || m.isUntested():
			p.Down = append(p.Down, m.Name)
		default:
			lost = append(lost, m)
		}
	}
	slices.SortFunc(lost, func(a, b *Member) int { return a.lastReached().Compare(b.lastReached()) })
	// A node that has lost all others is cut off itself, whenever it has lost them.
	selfCutOff := len(p.Reached) == 1 && len(lost) > 1
	for i, m := range lost {
		if selfCutOff || lostWithAnother(lost, i) {
			p.OtherSide = append(p.OtherSide, m.Name)
			p.Since = m.lastReached()
		} else {
			p.Down = append(p.Down, m.Name)
		}
	}
	slices.Sort(p.Reached)
	slices.Sort(p.OtherSide)
	slices.Sort(p.Down)
	return p
}

// lostWithAnother reports whether the same event has cut off lost[i] and another
// node. lost is sorted by the time at which the nodes were last reached.
func lostWithAnother(lost []*Member, i int) bool {
	last := lost[i].lastReached()
	if i > 0 && last.Sub(lost[i-1].lastReached()) <= sameEvent {
		return true
	}
	return i < len(lost)-1 && lost[i+1].lastReached().Sub(last) <= sameEvent
}

// isLost reports whether m cannot be reached.
func (m *Member) isLost(now time.Time) bool {
	if !m.isLate(now) || m.Probes.OtherKey || now.Sub(m.Probes.LastAnswer) < answerValidity {
		return false
	}
	leaseExpired := now.Sub(m.lastReached()) > m.Lease
	// The gossip also fails if the keys differ, so the first probe gets time to show that.
	gossipConfirms := m.GossipFailed && m.isLate(now.Add(-probeInterval))
	return leaseExpired || gossipConfirms || m.Probes.Failures >= maxFailures
}

// isUntested reports whether this agent only knows from others that m is silent. A dead agent then
// looks the same as a partition, so the decision is left to the agents that can probe m.
func (m *Member) isUntested() bool {
	awaitsFirstProbe := m.WasSilent && m.Probes == Probes{}
	return m.HasNoAddress || awaitsFirstProbe
}

// isLate reports whether the next frame of m should have arrived. A node sends
// three frames within a lease, so one of them has been missed after half of it.
func (m *Member) isLate(now time.Time) bool {
	return now.Sub(m.lastFrame()) > cmp.Or(m.Lease/2, firstFrameTimeout)
}

// hasJustAnswered reports whether m has answered a probe, and the next one can wait.
func (m *Member) hasJustAnswered(now time.Time) bool {
	return now.Sub(m.Probes.LastAnswer) < answerPause
}

// lastFrame returns when m last sent a frame. For a node that has sent none, it is the
// time when this node first heard of it.
func (m *Member) lastFrame() time.Time { return cmp.Or(m.LastSeen, m.FirstHeard) }

// lastReached returns when m last sent a frame or answered a probe.
func (m *Member) lastReached() time.Time {
	last := m.lastFrame()
	if m.Probes.LastAnswer.After(last) {
		return m.Probes.LastAnswer
	}
	return last
}
