package canstop

import (
	"context"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/clusterview"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// gateFor returns a gate whose view has the reports of one cluster, while the nodes answer with the state of another.
func gateFor(reported, present *Cluster, requests *atomic.Int64) *Gate {
	return New(Config{
		View:  func() clusterview.View { return viewOf(reported) },
		Ready: func() error { return nil },
		AskNode: func(ctx context.Context, node string) (State, error) {
			requests.Add(1)
			if n := present.find(node); n.isCurrent() {
				return n.State, nil
			}
			<-ctx.Done()
			return State{}, ctx.Err()
		},
	})
}

func viewOf(c *Cluster) clusterview.View {
	view := clusterview.View{Time: time.Now()}
	for _, n := range c.Nodes {
		facts := health.Facts{{Name: health.Checks}}
		for component, isReady := range n.Instances {
			facts = append(facts, health.Fact{Name: health.Serves, Subject: string(component), Value: strconv.FormatBool(isReady)})
		}
		for _, m := range n.Etcd {
			facts = append(facts, health.Fact{Name: health.EtcdStateFact, Subject: m.Address, Value: m.Value()})
		}
		view.Nodes = append(view.Nodes, clusterview.Node{Name: n.Name, Up: !n.IsDown, Snapshot: &health.Snapshot{Facts: facts.Sorted()}})
	}
	return view
}

var stopFirst = Question{Nodes: []string{"cp-1"}}

func TestAskSeesWhatHappenedAfterTheLastAnswer(t *testing.T) {
	for name, change := range map[string]func(*Node){
		"a member is killed":           killed,
		"an agent hangs":               hangs,
		"a server has seen one depart": func(n *Node) { n.Departed = []string{"cp-4"} },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				present := newCluster(3)
				gate := gateFor(newCluster(3), present, new(atomic.Int64))
				if answer := gate.Ask(t.Context(), stopFirst); !answer.CanStop {
					t.Fatalf("before: %+v", answer)
				}
				change(present.find("cp-2"))
				if answer := gate.Ask(t.Context(), stopFirst); answer.CanStop {
					t.Errorf("after: %+v", answer)
				}
			})
		})
	}
}

func TestClientsShareRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(3)
		var requests atomic.Int64
		gate := gateFor(c, c, &requests)
		var clients sync.WaitGroup
		for range 100 {
			clients.Go(func() { gate.Ask(t.Context(), stopFirst) })
		}
		clients.Wait()
		if got := requests.Load(); got != 10 {
			t.Errorf("%d requests, want two for each of three servers and two nodes with DNS", got)
		}
	})
}

func TestServerThatHasLeftIsExpectedBack(t *testing.T) {
	removeVoter := on("cp-1 cp-2 cp-3", func(n *Node) {
		n.Etcd[0].Voters = slices.DeleteFunc(n.Etcd[0].Voters, func(id health.EtcdID) bool { return id == 4 })
	})
	for name, test := range map[string]struct{ prepare, end edit }{
		"until its member is removed": {func(*Cluster) {}, removeVoter},
		"without etcd, for a while":   {on("cp-1 cp-2 cp-3 cp-4", noEtcd), func(*Cluster) { time.Sleep(rebootTime) }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(4)
				gate := gateFor(c, c, nil)
				for i, step := range []edit{test.prepare, without("cp-4"), test.end} {
					step(c)
					if answer := gate.Estimate("cp-1"); answer.CanStop == (i == 1) {
						t.Fatalf("step %d: %+v", i, answer)
					}
				}
			})
		})
	}
}

func TestWhatHasVanishedIsBroken(t *testing.T) {
	var state State
	state.addVanished(&newCluster(3).Nodes[0].State)
	if !state.runs(fault.Scheduler) || state.Instances[fault.Scheduler] || state.Etcd[0].ID != 1 || state.Etcd[0].Reads {
		t.Errorf("got %+v", state)
	}
}
