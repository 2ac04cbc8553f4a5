package clock

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/network/neighbours"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
)

// offset is how far one clock is ahead of another.
type offset struct {
	value       time.Duration // below 0: it is behind
	uncertainty time.Duration // by how much value may be wrong in each direction
}

// atLeast returns by how much the clocks differ at least.
func (o offset) atLeast() time.Duration { return max(0, o.value.Abs()-o.uncertainty) }

// judgePeers compares this node's clock with the median of its peers' clocks.
func (s *settings) judgePeers(r *check.Report, node string, answers []neighbours.Answer) {
	if len(answers) == 0 {
		return // this node has no peers
	}
	var names, silent []string
	var offsets []offset // of the peers in names, from this node's clock
	for _, answer := range answers {
		if answer.Err != nil {
			silent = append(silent, answer.Peer)
			continue
		}
		names = append(names, answer.Peer)
		offsets = append(offsets, offset{answer.Offset, answer.RTT / 2})
	}
	subject := r.About("peers", node+"'s clock")
	if len(offsets) == 0 {
		subject.Unknown("cannot be compared: no response from %s: %s", strings.Join(silent, ", "), probe.Cause(answers[0].Err, s.AnswerTimeout)).Blames(fault.HostNetwork)
		return
	}

	limit := s.Thresholds.Offset
	if len(offsets) == 1 {
		limit.Critical = 0 // it is not known which of the two clocks is wrong
	}
	median := findMedian(offsets)
	offsetSeconds.Set(r, -median.value.Seconds())
	direction := "ahead of"
	if median.value > 0 {
		direction = "behind"
	}
	subject.Took(median.atLeast(), limit, "is %s "+direction+" its peers: the median of %s", strings.Join(names, ", "))

	var wrong []string
	for i, peer := range offsets {
		peerOffset.Set(r, peer.value.Seconds(), names[i])
		fromMedian := offset{peer.value - median.value, peer.uncertainty + median.uncertainty}
		if limit.Warning > 0 && fromMedian.atLeast() >= limit.Warning {
			wrong = append(wrong, fmt.Sprintf("%s's clock is off by %v", names[i], fromMedian.value.Round(time.Millisecond)))
		}
	}
	if len(wrong) > 0 {
		subject.Note("%s's clock agrees with the others, but %s", node, strings.Join(wrong, ", "))
	}
}

// findMedian returns the median of the offsets. As long as fewer than half of the clocks are wrong,
// it lies between two correct ones. If the number is even, this node's own clock is included.
func findMedian(offsets []offset) offset {
	if len(offsets)%2 == 0 {
		offsets = append(offsets, offset{})
	}
	var lowest, values, highest []time.Duration
	for _, o := range offsets {
		lowest = append(lowest, o.value-o.uncertainty)
		values = append(values, o.value)
		highest = append(highest, o.value+o.uncertainty)
	}
	slices.Sort(lowest)
	slices.Sort(values)
	slices.Sort(highest)
	middle := len(offsets) / 2
	value := values[middle]
	return offset{value, max(highest[middle]-value, value-lowest[middle])}
}
