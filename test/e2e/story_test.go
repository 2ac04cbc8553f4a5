package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/grapevine-mesh/grapevine/test/browser"
	"github.com/grapevine-mesh/grapevine/test/real"
)

// story is a cluster of three nodes, each with an etcd member and an agent. The API server uses
// the etcd member on the node with the slow disk.
type story struct {
	*testing.T
	etcd         *real.Etcd
	disk         *real.SlowDisk
	agents       []*real.Agent // by node
	inbox        *real.Inbox
	prometheus   *real.Prometheus
	alertmanager string // URL
	page         browser.Tab
}

// slowNode is the index of the node with the slow disk.
const slowNode = 1

// TestTheStory shows why this program exists. The disk of an etcd member becomes slow, and the API
// server with it. The person on call gets a single page, which names the disk and its node. All is
// observed through the agent of another node, also on its status page, from the beginning until the
// problem is over.
func TestTheStory(t *testing.T) {
	t.Parallel()
	s := startStory(t)
	s.expectHealthy()
	stopWriting := s.writeToEtcd()
	defer stopWriting()

	s.disk.Set(real.DiskFault{Fsync: 3 * time.Second})
	t.Cleanup(s.disk.Heal)
	s.expectOnePage()
	s.loseQuorum()
	s.expectRecovery()

	s.replaceScrapedAgent()
	s.forgetDeadNode()
}

func startStory(t *testing.T) *story {
	s := &story{T: t, disk: real.NeedSlowDisk(t)}
	otherDisks := t.TempDir()
	s.etcd = real.NeedEtcd(t, real.EtcdOptions{Members: 3, DataDir: func(i int) string {
		if i == slowNode {
			return filepath.Join(s.disk.Dir, "etcd")
		}
		return filepath.Join(otherDisks, nodeName(i))
	}})
	apiServer := real.NeedAPIServer(t, real.APIServerOptions{EtcdURL: s.etcd.Members[slowNode].ClientURL})
	var join []string
	for i, member := range s.etcd.Members {
		agent := real.NeedAgent(t, real.AgentOptions{
			Name:      nodeName(i),
			Join:      join,
			Checks:    []string{"apiserver", "disk", "etcd"},
			ExtraArgs: []string{"--mesh.stale-after=20s"},
			// The thresholds are high, because the disk of a busy machine is slow, too.
			Config: fmt.Sprintf(`
checks:
  etcd: {endpoints: [%q], thresholds: {wal_fsync_p99: %[4]s, backend_commit_p99: %[4]s}}
  disk: {paths: [%[2]q], thresholds: {fsync: %[4]s, stuck: {warning: 0s, critical: 0s}}}
  apiserver: {kubeconfig: %[3]q}
`, member.ClientURL, member.DataDir, apiServer.Kubeconfig, "{warning: 0s, critical: 2500ms}"),
		})
		s.agents = append(s.agents, agent)
		join = append(join, agent.Gossip)
	}
	s.inbox = real.NeedInbox(t)
	s.alertmanager = real.NeedAlertmanager(t, s.inbox.Config)
	s.prometheus = real.NeedPrometheus(t, real.ScrapeConfig(t, s.agents[0].URL, s.alertmanager))
	return s
}

func nodeName(i int) string { return fmt.Sprintf("node-%d", i+1) }

// expectHealthy waits until everything works, also the alerting, and opens the status page.
func (s *story) expectHealthy() {
	s.Helper()
	s.expectSeries("one agent has the results of all nodes", `count by (node, check) (grapevine_check_status == 0)`, 9)
	s.expectSeries("all results are OK", `grapevine_check_status > 0`, 0)
	poll.Until(s.T, "all rules are evaluated", func(context.Context) error {
		resp, err := http.Get(s.prometheus.URL + "/api/v1/rules")
		if err != nil {
			return err
		}
		defer func() { _ = resp.Body.Close() }()
		rules, err := io.ReadAll(resp.Body)
		if err != nil {
			return err
		}
		all := strings.Count(string(rules), `"health":`)
		evaluated := strings.Count(string(rules), `"health":"ok"`)
		if all == 0 || evaluated < all {
			return fmt.Errorf("%d of %d are: %s", evaluated, all, rules)
		}
		return nil
	})
	s.expectNotification("the dead man's switch knows that alerts arrive", "dead-mans-switch")
	s.page = browser.Open(s.T)
	s.page.Do(chromedp.Navigate(s.agents[0].URL))
	s.page.Wait(`document.querySelector("#answer h2").textContent=="Healthy"`)
}

// writeToEtcd writes to etcd five times a second. An idle etcd rarely waits for its disk, so the API
// server would hardly notice that it is slow.
func (s *story) writeToEtcd() (stop func()) {
	ctx, cancel := context.WithCancel(s.Context())
	go func() {
		for ctx.Err() == nil {
			body := strings.NewReader(`{"key": "YQ==", "value": "YQ=="}`)
			resp, err := http.Post(s.etcd.Members[0].ClientURL+"/v3/kv/put", "application/json", body)
			if err == nil {
				_ = resp.Body.Close()
			}
			time.Sleep(200 * time.Millisecond)
		}
	}()
	return cancel
}

// expectOnePage waits until the disk is the cause everywhere. Then it waits longer than another alert
// would need.
func (s *story) expectOnePage() {
	s.Helper()
	s.expectDiskAsCause("grapevine status names the disk")
	s.page.Wait(fmt.Sprintf(`document.querySelector("#answer h2").textContent.startsWith(%q)`, s.diskCause()))
	s.expectSeries("the API server is critical, too",
		fmt.Sprintf(`grapevine_check_status{check="apiserver", node=%q} == 2`, nodeName(slowNode)), 1)
	s.expectNotification("the person on call gets a page", "pager")
	time.Sleep(40 * time.Second) // alerts are pending for 30 s
	s.expectSeries("one alert is firing", `ALERTS{alertname="GrapevineCause", alertstate="firing"}`, 1)
	pages := s.inbox.Received("pager")
	if len(pages) != 1 || len(pages[0].Alerts) != 1 {
		s.Fatalf("got %d pages, want one with one alert: %+v", len(pages), pages)
	}
	alert := pages[0].Alerts[0]
	if alert.Labels["node"] != nodeName(slowNode) || !strings.Contains(alert.Annotations["summary"], s.disk.Dir) {
		s.Errorf("the page is about %v, want the disk %s of %s", alert, s.disk.Dir, nodeName(slowNode))
	}
}

// loseQuorum kills the two other etcd members. The disk is still named.
func (s *story) loseQuorum() {
	s.Helper()
	for i, member := range s.etcd.Members {
		if i == slowNode {
			continue
		}
		if err := member.Kill(); err != nil {
			s.Fatal(err)
		}
	}
	s.expectSeries("the loss of the quorum is critical",
		fmt.Sprintf(`grapevine_check_status{check="etcd", node=%q} == 2`, nodeName(0)), 1)
	s.expectDiskAsCause("the disk is still a cause")
}

// expectRecovery heals the disk and etcd.
func (s *story) expectRecovery() {
	s.Helper()
	s.disk.Heal()
	for i, member := range s.etcd.Members {
		if i == slowNode {
			continue
		}
		if err := member.Start(s.Context()); err != nil {
			s.Fatal(err)
		}
	}
	s.page.Wait(`document.querySelector("#answer h2").textContent=="Healthy"`)
	s.page.Wait(`document.querySelector("#answer").textContent.includes("Recovered")`)
	s.page.Wait(fmt.Sprintf(`document.querySelector("#answer").textContent.includes(%q)`, s.diskCause()))
}

// replaceScrapedAgent makes Prometheus scrape another agent. Counters must not seem to restart.
func (s *story) replaceScrapedAgent() {
	s.Helper()
	if err := s.prometheus.Reload(real.ScrapeConfig(s.T, s.agents[1].URL, s.alertmanager)); err != nil {
		s.Fatal(err)
	}
	s.expectSeries("another agent is scraped", fmt.Sprintf(`grapevine_mesh_scrape_complete{node=%q}`, nodeName(1)), 1)
	const counter = `grapevine_etcd_read_duration_seconds_count`
	s.expectSeries("counters continue", `count(`+counter+`) == count(`+counter+` >= `+counter+` offset 20s)`, 1)
}

// forgetDeadNode kills an agent, and removes its node with grapevine forget.
func (s *story) forgetDeadNode() {
	s.Helper()
	dead := s.agents[2]
	if err := dead.Kill(); err != nil {
		s.Fatal(err)
	}
	s.expectSeries("the node is down", fmt.Sprintf(`grapevine_node_up{node=%q} == 0`, dead.Name), 1)
	s.expectSeries("there is an alert", `ALERTS{alertname="GrapevineCause", check="silent"}`, 1)
	const otherFamilies = `__name__!~"grapevine_node_up|grapevine_node_snapshot_age_seconds|grapevine_cause|ALERTS.*"`
	s.expectSeries("its series end", fmt.Sprintf(`{node=%q, %s}`, dead.Name, otherFamilies), 0)
	if output, exitCode := grapevine(s.T, "forget", dead.Name, "--url="+s.agents[0].URL); exitCode != 0 {
		s.Errorf("grapevine forget: exit code %d:\n%s", exitCode, output)
	}
	s.expectSeries("the node is removed", `grapevine_node_up`, 2)
}

// diskCause is the beginning of the text that names the slow disk.
func (s *story) diskCause() string { return "disk " + s.disk.Dir + " takes " }

func (s *story) expectDiskAsCause(what string) {
	s.Helper()
	poll.Until(s.T, what, func(context.Context) error {
		output, exitCode := grapevine(s.T, "status", "--url="+s.agents[0].URL)
		if exitCode != 2 || !strings.Contains(output, "CAUSE: "+s.diskCause()) {
			return fmt.Errorf("exit code %d:\n%s", exitCode, output)
		}
		return nil
	})
}

// expectSeries waits until a query returns this number of series.
func (s *story) expectSeries(what, query string, count int) {
	s.Helper()
	poll.Until(s.T, what, func(ctx context.Context) error {
		series, err := s.prometheus.Query(ctx, query)
		if err != nil {
			return err
		}
		if len(series) != count {
			return fmt.Errorf("%s returns %d series, want %d: %v", query, len(series), count, series)
		}
		return nil
	})
}

func (s *story) expectNotification(what, receiver string) {
	s.Helper()
	poll.Until(s.T, what, func(context.Context) error {
		if len(s.inbox.Received(receiver)) == 0 {
			return errors.New("there is no notification")
		}
		return nil
	})
}
