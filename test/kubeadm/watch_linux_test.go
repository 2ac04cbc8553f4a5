package kubeadm

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/test/machine"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// maxRestart is how long a restart may take without a gap in the series of the node: see docs/compatibility.md.
const maxRestart = 10 * time.Second

// watchConfig is the configuration of the agents of an upgraded cluster. The series of its check custom must have no
// gap. How slow and how full this computer is says nothing about an upgrade.
const watchConfig = `
checks:
  custom:
    checks:
      - {name: kubelet-config, interval: 5s, file_age: {path: /var/lib/kubelet/config.yaml}}
  apiserver:
    thresholds: {get_latency: {warning: 0s, critical: 0s}}
  cri:
    thresholds: {latency: {warning: 0s}, canary: {warning: 0s}}
  disk:
    thresholds: {fsync: {warning: 0s, critical: 0s}, usage: {warning: 0, critical: 0}}
  dns:
    thresholds: {latency: {warning: 0s, critical: 0s}, outside_latency: {warning: 0s}}
  etcd:
    thresholds:
      read_latency: {warning: 0s, critical: 0s}
      wal_fsync_p99: {warning: 0s, critical: 0s}
      backend_commit_p99: {warning: 0s, critical: 0s}
  host-network:
    thresholds: {round_trip: {warning: 0s, critical: 0s}}
  kubelet:
    thresholds: {latency: {warning: 0s}}
  overlay:
    thresholds: {round_trip: {warning: 0s, critical: 0s}}
`

// watch asks all agents each second, while they are replaced.
type watch struct {
	*testing.T
	agents []*watchedAgent
	errors map[string]int // how often something was wrong

	replacement replacement // the one that is going on
}

// replacement is a way to replace the agents.
type replacement int

const (
	oneByOne replacement = iota
	atOnce               // leaves gaps in the series
)

// watchedAgent is the agent of one node, whatever its version.
type watchedAgent struct {
	*machine.Machine
	client *http.Client

	answered time.Time    // when it last did
	answer   *agentAnswer // nil while it does not answer
	// hasGap says which other agents were away for longer than maxRestart, and are not back yet.
	hasGap map[string]bool
}

type agentAnswer struct {
	status  diagnosis.Status
	metrics string
	isReady bool
}

func newWatch(t *testing.T, machines []*machine.Machine) *watch {
	w := &watch{T: t, errors: map[string]int{}}
	for _, m := range machines {
		transport := &http.Transport{DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			return m.Host.Dial(ctx, network, address)
		}}
		t.Cleanup(transport.CloseIdleConnections)
		w.agents = append(w.agents, &watchedAgent{
			Machine: m,
			client:  &http.Client{Transport: transport, Timeout: 10 * time.Second},
			hasGap:  map[string]bool{},
		})
	}
	return w
}

// during watches the agents while f replaces them.
func (w *watch) during(r replacement, f func()) {
	w.Helper()
	w.replacement = r
	for _, a := range w.agents {
		a.answered = time.Now()
	}
	stop := make(chan struct{})
	var watching sync.WaitGroup
	watching.Go(func() {
		for {
			select {
			case <-stop:
				return
			case <-time.After(time.Second):
				w.queryAll()
			}
		}
	})
	defer watching.Wait()
	defer close(stop)
	f()
}

func (w *watch) queryAll() {
	var asking sync.WaitGroup
	for _, a := range w.agents {
		asking.Go(func() { a.answer = a.queryStatusAndMetrics(w.Context()) })
	}
	asking.Wait()
	now := time.Now()
	for _, a := range w.agents {
		if a.answer == nil {
			continue
		}
		if away := now.Sub(a.answered); away > 2*time.Second {
			w.Logf("%s answers again after %s, with version %s", a.Name, away.Round(time.Second), a.answer.status.Version)
		}
		a.answered = now
	}
	for _, a := range w.agents {
		if a.answer != nil {
			w.expectNoComplaints(a)
			w.expectNoGap(a)
		}
	}
}

// expectNoComplaints fails the test if an agent reports a problem, or a node that does not exist.
func (w *watch) expectNoComplaints(a *watchedAgent) {
	status := &a.answer.status
	for _, complaint := range machine.Complaints(status) {
		w.report(a.Name+" reports "+complaint, fmt.Sprintf("%s\n%+v", report.Text(status), status.Problems))
	}
	for _, node := range status.Nodes {
		if !slices.ContainsFunc(w.agents, func(a *watchedAgent) bool { return a.Name == node.Node }) {
			w.report(a.Name+" knows a node "+node.Node, report.Text(status))
		}
	}
}

// expectNoGap fails the test if an agent lacks the series of another one.
func (w *watch) expectNoGap(a *watchedAgent) {
	if w.replacement == atOnce || !a.answer.isReady {
		return
	}
	for _, other := range w.agents {
		missing := w.missingSeries(a.answer, other.Name)
		switch {
		case missing == "":
			a.hasGap[other.Name] = false
		case time.Since(other.answered) > maxRestart:
			a.hasGap[other.Name] = true
		case !a.hasGap[other.Name]:
			w.report(a.Name+" lacks "+missing, report.Text(&a.answer.status))
		}
	}
}

// missingSeries returns a series of a healthy node that an answer lacks.
func (w *watch) missingSeries(answer *agentAnswer, node string) string {
	expected := []string{
		fmt.Sprintf(`grapevine_node_up{node=%q`, node),
		fmt.Sprintf(`grapevine_check_status{check="custom",node=%q,subject="kubelet-config"`, node),
	}
	for _, series := range expected {
		if !strings.Contains(answer.metrics, "\n"+series) {
			return series + "}"
		}
	}
	return ""
}

// report fails the test. The details are printed once.
func (w *watch) report(what, details string) {
	w.errors[what]++
	if w.errors[what] == 1 {
		w.Errorf("%s %s:\n%s", time.Now().UTC().Format(time.TimeOnly), what, details)
	}
}

// queryStatusAndMetrics returns nil if the agent does not answer.
func (a *watchedAgent) queryStatusAndMetrics(ctx context.Context) *agentAnswer {
	_, err := a.get(ctx, "/-/ready") // first, so that the other answers are those of an agent that is ready
	answer := &agentAnswer{isReady: err == nil}
	if answer.metrics, err = a.get(ctx, "/metrics"); err != nil {
		return nil
	}
	status, err := a.get(ctx, "/api/v1/status") // last, so that it has the version of each agent that the metrics are from
	if err != nil || json.Unmarshal([]byte(status), &answer.status) != nil {
		return nil
	}
	return answer
}

func (a *watchedAgent) get(ctx context.Context, path string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+a.Address+":9797"+path, nil)
	if err != nil {
		return "", err
	}
	response, err := a.client.Do(request)
	if err != nil {
		return "", err
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %s", path, response.Status, body)
	}
	return string(body), err
}

// makeHistory stops the kubelet of a node for a while. It returns the history of each agent when all of them have
// stored the cause with its end.
func (w *watch) makeHistory(m *machine.Machine) map[string][]history.Event {
	w.Helper()
	if _, err := m.Type(w.Context(), "systemctl stop kubelet"); err != nil {
		w.Fatal(err)
	}
	w.awaitHistory("the stopped kubelet", func(e history.Event) bool { return e.To.IsZero() })
	if _, err := m.Type(w.Context(), "systemctl start kubelet"); err != nil {
		w.Fatal(err)
	}
	return w.awaitHistory("the end of that", func(e history.Event) bool { return !e.To.IsZero() })
}

// awaitHistory waits until all agents have stored an expected cause that the check kubelet has found.
func (w *watch) awaitHistory(what string, isExpected func(history.Event) bool) map[string][]history.Event {
	w.Helper()
	isFound := func(e history.Event) bool { return e.Kind == "cause" && e.Check == "kubelet" && isExpected(e) }
	var events map[string][]history.Event
	isMissing := func(a *watchedAgent) bool { return !slices.ContainsFunc(events[a.Name], isFound) }
	try.Every(time.Second).Until(w.T, "all agents have stored "+what, func(context.Context) error {
		events = w.readHistory()
		if slices.ContainsFunc(w.agents, isMissing) {
			return fmt.Errorf("%+v", events)
		}
		return nil
	})
	return events
}

// readHistory returns the events that each agent has stored.
func (w *watch) readHistory() map[string][]history.Event {
	w.Helper()
	events := map[string][]history.Event{}
	for _, a := range w.agents {
		text, err := a.get(w.Context(), "/api/v1/history?since=24h")
		if err != nil {
			w.Fatal(err)
		}
		var stored []history.Event
		if err := json.Unmarshal([]byte(text), &stored); err != nil {
			w.Fatal(err)
		}
		events[a.Name] = slices.DeleteFunc(stored, func(e history.Event) bool { return e.IsGap() })
	}
	return events
}

// isAccountOf reports whether an event is the stored one. Joined with what other nodes have seen of the same problem,
// it may begin a few seconds earlier, and end as much later.
func isAccountOf(e, stored history.Event) bool {
	const otherView = 10 * time.Second
	for _, d := range []time.Duration{stored.Since.Sub(e.Since), stored.From.Sub(e.From), e.To.Sub(stored.To)} {
		if d < 0 || d > otherView {
			return false
		}
	}
	e.Since = stored.Since
	e.From = stored.From
	e.To = stored.To
	return reflect.DeepEqual(e, stored)
}

// expectHistory fails the test if an agent has forgotten an event that had ended.
func (w *watch) expectHistory(past map[string][]history.Event) {
	w.Helper()
	now := w.readHistory()
	for node, events := range past {
		for _, event := range events {
			isSame := func(e history.Event) bool { return isAccountOf(e, event) }
			if !event.To.IsZero() && !slices.ContainsFunc(now[node], isSame) {
				w.Errorf("the history of %s lacks %+v, and has %+v", node, event, now[node])
			}
		}
	}
}
