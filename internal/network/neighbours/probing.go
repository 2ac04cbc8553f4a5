package neighbours

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/network/echo"
)

// Probing has the settings that all checks share that probe neighbours. They embed it.
type Probing struct {
	Neighbours    int           `yaml:"neighbours"`     // how many other nodes each node probes
	Packets       int           `yaml:"packets"`        // how many packets a run sends to each of them
	AnswerTimeout time.Duration `yaml:"answer_timeout"` // how long to wait for responses after the last packet
}

// TrainInterval is the pause between two trains of packets. It is so long that one full queue on the path
// does not drop packets of all trains.
const TrainInterval = 20 * time.Millisecond

// Answer is the response of a neighbour with the shortest round trip, whose clock offset is the
// most exact, or the reason why there is none.
type Answer struct {
	Peer string
	echo.Answer
	Err error
}

// Probe sends packets to all neighbours at the same time and returns an Answer for each.
func (p Probing) Probe(ctx context.Context, prober echo.Prober, peers []Peer) []Answer {
	ctx, cancel := context.WithTimeout(ctx, p.AnswerTimeout+time.Duration(p.Packets)*TrainInterval)
	defer cancel()
	neighbours := Select(prober.Node, peers, p.Neighbours)
	neighbours = slices.DeleteFunc(neighbours, func(p Peer) bool { return !p.Settled() })
	answers := make([]Answer, len(neighbours))
	var probes sync.WaitGroup
	for i, peer := range neighbours {
		probes.Go(func() {
			burst, err := prober.Burst(ctx, netip.AddrPortFrom(peer.Host[0], peer.Port), p.Packets, TrainInterval)
			answers[i] = bestAnswer(peer.Name, burst, err)
		})
	}
	probes.Wait()
	return answers
}

// bestAnswer returns the result for a neighbour to which a burst was sent. err is the error of
// this node.
func bestAnswer(peer string, burst echo.Burst, err error) Answer {
	if len(burst.Answers) == 0 {
		return Answer{Peer: peer, Err: cmp.Or(err, burst.Err, context.DeadlineExceeded)}
	}
	fastest := slices.MinFunc(burst.Answers, func(a, b echo.Answer) int { return cmp.Compare(a.RTT, b.RTT) })
	return Answer{Peer: peer, Answer: fastest}
}
