package webhook

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/goleak"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/clusterview"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// testCluster has six nodes with names of one letter. On any of them the container runtime may have a problem. They
// choose e, d and b to send, in this order.
type testCluster struct {
	t    *testing.T
	dirs string

	logger log.Logger // of all agents; it writes to log, one line at a time
	log    bytes.Buffer

	mu       sync.Mutex
	running  map[string]*testAgent
	shared   map[string]*health.Snapshot // the last snapshot of each node
	sides    string                      // groups of nodes that reach each other, such as "abc def"
	problems map[string]health.Status    // by node
	since    map[string]time.Time        // by node

	refuse   func(sender string) error // what happens to a message instead of an answer; nil: it is accepted
	messages []string                  // that were accepted, such as "b: firing a"; those of one moment are sorted
	newestAt time.Time                 // when the last one was accepted
}

type testAgent struct {
	registry *prometheus.Registry
	stop     func()
}

const testNodes = "abcdef"

func newTestCluster(t *testing.T) *testCluster {
	c := &testCluster{
		t: t, dirs: t.TempDir(), sides: testNodes,
		running: map[string]*testAgent{}, shared: map[string]*health.Snapshot{}, problems: map[string]health.Status{}, since: map[string]time.Time{},
	}
	c.logger = log.NewLogfmtLogger(log.NewSyncWriter(&c.log))
	for node := range strings.SplitSeq(testNodes, "") {
		c.start(node)
	}
	return c
}

// start starts the agent of a node, which publishes its metrics every 5 seconds. No two things happen at the same
// time, so that the order is always the same.
func (c *testCluster) start(node string) {
	defer time.Sleep(100 * time.Millisecond)
	watch := diagnosis.NewWatch(diagnosis.New([]*fault.Kind{{Name: "cri"}}), func() clusterview.View { return c.view(node) }, "", "")
	registry := prometheus.NewRegistry()
	s := New(Config{
		Targets: []Target{{URL: &url.URL{Scheme: "http", Host: "bridge", Path: "/hooks/token-1234", User: url.UserPassword("user", "pass")}}},
		Client:  &http.Client{Transport: transport(func(r *http.Request) error { return c.receive(node, r) })},
		File:    filepath.Join(c.dirs, node, "webhooks.json"),
		Status:  watch.Status,
		View:    func() clusterview.View { return c.view(node) },
		Logger:  c.logger,
		Shared:  registry,
	})
	ctx, cancel := context.WithCancel(c.t.Context())
	var parts sync.WaitGroup
	parts.Go(func() { _ = s.Run(ctx) })
	parts.Go(func() {
		time.Sleep(50 * time.Millisecond)
		for ctx.Err() == nil {
			c.publish(node, registry)
			select {
			case <-ctx.Done():
			case <-time.After(5 * time.Second):
			}
		}
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	c.running[node] = &testAgent{registry: registry, stop: func() {
		cancel()
		parts.Wait()
	}}
}

func (c *testCluster) publish(node string, registry *prometheus.Registry) {
	families, err := registry.Gather()
	if err != nil {
		c.t.Error(err)
	}
	schema, values := health.FromFamilies("", "node", families)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.shared[node] = &health.Snapshot{Node: node, Schema: schema, Values: values}
}

// stop ends the agents of nodes.
func (c *testCluster) stop(nodes string) {
	for node := range strings.SplitSeq(nodes, "") {
		c.mu.Lock()
		a := c.running[node]
		delete(c.running, node)
		c.mu.Unlock()
		if a != nil {
			a.stop()
		}
	}
}

// restartAll replaces all agents at once, so that they only know what they have stored.
func (c *testCluster) restartAll() {
	c.stop(testNodes)
	c.mu.Lock()
	clear(c.shared)
	c.mu.Unlock()
	for node := range strings.SplitSeq(testNodes, "") {
		c.start(node)
	}
}

// set gives the container runtime of nodes a status, and waits.
func (c *testCluster) set(nodes string, status health.Status, wait time.Duration) {
	c.mu.Lock()
	for node := range strings.SplitSeq(nodes, "") {
		c.problems[node] = status
		c.since[node] = time.Now()
	}
	c.mu.Unlock()
	time.Sleep(wait)
}

func (c *testCluster) setSides(sides string, wait time.Duration) {
	c.mu.Lock()
	c.sides = sides
	c.mu.Unlock()
	time.Sleep(wait)
}

func (c *testCluster) setRefuse(refuse func(sender string) error, wait time.Duration) {
	c.mu.Lock()
	c.refuse = refuse
	c.mu.Unlock()
	time.Sleep(wait)
}

// view returns the cluster as a node sees it.
func (c *testCluster) view(self string) clusterview.View {
	c.mu.Lock()
	defer c.mu.Unlock()
	view := clusterview.View{Self: self, Time: time.Now(), Complete: true}
	for node := range strings.SplitSeq(testNodes, "") {
		isNear := slices.ContainsFunc(strings.Fields(c.sides), func(side string) bool {
			return strings.Contains(side, node) && strings.Contains(side, self)
		})
		n := clusterview.Node{Name: node, Up: isNear && c.running[node] != nil}
		if n.Up && c.shared[node] != nil {
			snapshot := *c.shared[node]
			snapshot.Results = []health.Result{{
				Check: "cri", Subject: "containerd", Status: c.problems[node], Reason: "containerd is slow", Since: c.since[node],
			}}
			n.Snapshot = &snapshot
		}
		if !isNear {
			view.Partition.OtherSide = append(view.Partition.OtherSide, node)
		}
		view.Nodes = append(view.Nodes, n)
	}
	return view
}

type transport func(*http.Request) error

func (f transport) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := f(r); err != nil {
		return nil, err
	}
	return httptest.NewRecorder().Result(), nil
}

var (
	errHangs      = errors.New("the receiver does not read the message")
	errLostAnswer = errors.New("the receiver takes messages, but answers only other requests")
	errSilent     = errors.New("the receiver takes messages, but answers no request")
)

func (c *testCluster) receive(sender string, r *http.Request) error {
	c.mu.Lock()
	refuse := c.refuse
	c.mu.Unlock()
	var err error
	if refuse != nil {
		err = refuse(sender)
	}
	if r.Method == http.MethodOptions && (err == nil || errors.Is(err, errLostAnswer)) {
		return nil
	}
	if r.Method == http.MethodPost && (err == nil || errors.Is(err, errLostAnswer) || errors.Is(err, errSilent)) {
		var m message
		if err := json.NewDecoder(r.Body).Decode(&m); err != nil {
			return err
		}
		c.keep(sender, m)
	}
	if errors.Is(err, errHangs) || errors.Is(err, errLostAnswer) || errors.Is(err, errSilent) {
		<-r.Context().Done()
		return r.Context().Err()
	}
	return err
}

func (c *testCluster) keep(sender string, m message) {
	nodes := make([]string, len(m.Alerts))
	for i, a := range m.Alerts {
		nodes[i] = string(a.Labels["node"])
		if a.Status != m.Status {
			nodes[i] += "(" + a.Status + ")"
		}
	}
	slices.Sort(nodes) // what each side of a partition has seen began at the same time
	text := sender + ": " + m.Status + " " + strings.Join(nodes, " ")
	c.mu.Lock()
	defer c.mu.Unlock()
	last := len(c.messages) - 1
	if time.Now().Equal(c.newestAt) && text < c.messages[last] {
		c.messages = slices.Insert(c.messages, last, text)
	} else {
		c.messages = append(c.messages, text)
	}
	c.newestAt = time.Now()
}

// Each step says what happens in the cluster. In the end, the receiver has got these messages and no others.
func TestMessages(t *testing.T) {
	const (
		critical = health.Critical
		ok       = health.OK
	)
	isSlow := func(string) error { return errLostAnswer }
	hangs := func(string) error { return errHangs }
	isDown := func(string) error { return errors.New("connection refused") }
	for _, tc := range []struct {
		name  string
		steps func(c *testCluster)
		want  string
	}{
		{"a cause begins and ends", func(c *testCluster) {
			c.set("a", critical, 10*time.Minute)
			c.set("a", ok, 10*time.Minute)
		}, "e: firing a, e: resolved a"},
		{"no message leaves before 30 s", func(c *testCluster) { c.set("a", critical, 29*time.Second) }, ""},
		{"a message leaves after 30 s", func(c *testCluster) { c.set("a", critical, 31*time.Second) }, "e: firing a"},
		{"it is over before it is confirmed", func(c *testCluster) {
			c.set("a", critical, 20*time.Second)
			c.set("a", ok, 10*time.Minute)
		}, ""},
		{"a short interruption", func(c *testCluster) {
			c.set("a", critical, 5*time.Minute)
			c.set("a", ok, time.Minute)
			c.set("a", critical, 5*time.Minute)
		}, "e: firing a"},
		{"a cause comes and goes", func(c *testCluster) {
			for range 20 {
				c.set("a", critical, 3*time.Minute)
				c.set("a", ok, 3*time.Minute)
			}
			c.set("a", ok, 10*time.Minute)
		}, "e: firing a, e: resolved a, e: firing a, e: resolved a"},
		{"a cause reaches more nodes", func(c *testCluster) {
			c.set("a", critical, time.Minute)
			c.set("c", critical, time.Minute)
			c.set("f", critical, 10*time.Minute)
			c.set("a", ok, 10*time.Minute)
			c.set("cf", ok, 10*time.Minute)
		}, "e: firing a, e: firing a c f, e: resolved a c f"},
		{"a warning becomes critical", func(c *testCluster) {
			c.set("a", health.Warning, 10*time.Minute)
			c.set("a", critical, 10*time.Minute)
			c.set("a", ok, 10*time.Minute)
		}, "e: firing a, e: firing a a(resolved), e: resolved a"},

		{"the sender stops and returns", func(c *testCluster) {
			c.set("a", critical, 5*time.Minute)
			c.stop("e")
			time.Sleep(5 * time.Minute)
			c.start("e")
			time.Sleep(5 * time.Minute)
			c.set("a", ok, 10*time.Minute)
		}, "e: firing a, e: resolved a"},
		{"the sender stops for good", func(c *testCluster) {
			c.set("a", critical, 5*time.Minute)
			c.stop("e")
			c.set("a", ok, 10*time.Minute)
		}, "e: firing a, d: resolved a"},
		{"the agents restart one after the other, without what they have stored", func(c *testCluster) {
			c.set("a", critical, 5*time.Minute)
			for node := range strings.SplitSeq(testNodes, "") {
				c.stop(node)
				c.dirs = c.t.TempDir()
				c.start(node)
				time.Sleep(time.Minute)
			}
			c.set("a", ok, 10*time.Minute)
			c.set("a", critical, 10*time.Minute)
		}, "e: firing a, e: resolved a, e: firing a"},
		{"all agents restart at once", func(c *testCluster) {
			c.set("a", critical, 5*time.Minute)
			c.restartAll()
			time.Sleep(10 * time.Minute)
			c.set("a", ok, 0)
			c.restartAll()
			time.Sleep(10 * time.Minute)
		}, "e: firing a, e: resolved a"},

		{"the other side of a partition does not know whether the cause is over", func(c *testCluster) {
			c.set("a", critical, 5*time.Minute)
			c.setSides("abc def", 10*time.Minute)
			c.setSides("abcdef", 10*time.Minute)
			c.set("a", ok, 10*time.Minute)
		}, "e: firing a, b: firing d e f, e: firing a b c, e: resolved a b c d e f, e: resolved a"},
		{"a cause begins during a partition", func(c *testCluster) {
			c.setSides("acf bde", 10*time.Minute)
			c.set("a", critical, 10*time.Minute)
			c.setSides("abcdef", 10*time.Minute)
			c.set("a", ok, 10*time.Minute)
		}, "c: firing b d e, e: firing a c f, c: firing a, e: resolved a b c d e f, e: resolved a"},

		{"the receiver is down when the cause begins", func(c *testCluster) {
			c.setRefuse(isDown, 0)
			c.set("a", critical, time.Hour)
			c.setRefuse(nil, 5*time.Minute)
		}, "e: firing a"},
		{"the receiver is down when the cause ends", func(c *testCluster) {
			c.set("a", critical, 10*time.Minute)
			c.setRefuse(isDown, 0)
			c.set("a", ok, time.Hour)
			c.setRefuse(nil, 5*time.Minute)
		}, "e: firing a, d: resolved a"},
		{"the receiver is down all the time", func(c *testCluster) {
			c.setRefuse(isDown, 0)
			c.set("a", critical, time.Hour)
			c.set("a", ok, 5*time.Minute)
			c.setRefuse(nil, 10*time.Minute)
		}, ""},
		{"the receiver hangs", func(c *testCluster) {
			c.setRefuse(hangs, 0)
			c.set("a", critical, 10*time.Minute)
			c.setRefuse(nil, 5*time.Minute)
		}, "d: firing a"},
		{"the receiver hangs when the cause ends, and the first sender stops", func(c *testCluster) {
			c.set("a", critical, 10*time.Minute)
			c.setRefuse(hangs, 0)
			c.set("a", ok, memory+10*time.Minute)
			c.stop("e")
			c.setRefuse(nil, 5*time.Minute)
		}, "e: firing a, c: resolved a"},
		{"the receiver hangs, and then refuses", func(c *testCluster) {
			c.setRefuse(hangs, 0)
			c.set("a", critical, 10*time.Minute)
			c.setRefuse(isDown, 10*time.Minute)
			c.restartAll()
			c.setRefuse(nil, 5*time.Minute)
		}, "e: firing a"},
		{"the receiver hangs for one sender", func(c *testCluster) {
			c.setRefuse(func(sender string) error { return map[string]error{"e": errHangs}[sender] }, 0)
			c.set("a", critical, 15*time.Minute)
		}, "d: firing a"},
		{"the receiver is slow", func(c *testCluster) {
			c.setRefuse(isSlow, 0)
			c.set("a", critical, 20*time.Minute)
			c.restartAll()
			time.Sleep(10 * time.Minute)
			c.set("a", ok, 20*time.Minute)
			c.setRefuse(nil, 15*time.Minute)
		}, "e: firing a, d: firing a, e: resolved a, d: resolved a"},
		{"the receiver is slow, and all agents restart after the first message", func(c *testCluster) {
			c.setRefuse(isSlow, 0)
			c.set("a", critical, time.Minute)
			c.restartAll()
			time.Sleep(15 * time.Minute)
		}, "e: firing a, e: firing a"},
		{"the receiver is slow, and the cause is short", func(c *testCluster) {
			c.setRefuse(isSlow, 0)
			c.set("a", critical, 40*time.Second)
			c.set("a", ok, 15*time.Minute)
		}, "e: firing a, d: resolved a, b: resolved a"},
		{"the receiver takes messages, but answers nothing", func(c *testCluster) {
			c.setRefuse(func(string) error { return errSilent }, 0)
			c.set("a", critical, 15*time.Minute)
			c.set("a", ok, 15*time.Minute)
			c.set("a", critical, 15*time.Minute)
		}, "e: firing a, e: resolved a, e: firing a"},
		{"only one sender reaches the receiver", func(c *testCluster) {
			c.setRefuse(func(sender string) error {
				if sender == "b" {
					return nil
				}
				return errors.New("no route to host")
			}, 0)
			c.set("a", critical, 20*time.Minute)
			c.set("a", ok, 20*time.Minute)
		}, "b: firing a, b: resolved a"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newTestCluster(t)
				time.Sleep(time.Minute)
				tc.steps(c)
				c.stop(testNodes)
				if got := strings.Join(c.messages, ", "); got != tc.want {
					t.Errorf("messages: %s\nwant:     %s", cmp.Or(got, "none"), cmp.Or(tc.want, "none"))
				}
				for _, secret := range []string{"pass", "token-1234"} {
					if strings.Contains(c.log.String(), secret) {
						t.Errorf("the log has the secret %s: %s", secret, &c.log)
					}
				}
			})
		})
	}
}
