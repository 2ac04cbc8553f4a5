package real

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/test/need"
)

// ScrapeConfig returns a configuration with which Prometheus scrapes an agent and evaluates
// the rules of alerts/, both every second, and sends alerts to an Alertmanager. The label
// instance does not depend on the agent, so series continue when the agent is replaced.
func ScrapeConfig(tb testing.TB, agentURL, alertmanagerURL string) string {
	tb.Helper()
	return fmt.Sprintf(`
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [%q]
scrape_configs:
  - job_name: grapevine
    static_configs: [{targets: [%q]}]
    relabel_configs: [{target_label: instance, replacement: any}]
alerting: {alertmanagers: [{static_configs: [{targets: [%q]}]}]}
`, alertsFile(tb, "rules/*.yaml"), strings.TrimPrefix(agentURL, "http://"), strings.TrimPrefix(alertmanagerURL, "http://"))
}

func alertsFile(tb testing.TB, name string) string {
	tb.Helper()
	root, err := need.Root()
	if err != nil {
		tb.Fatal(err)
	}
	return filepath.Join(root, "alerts", name)
}

// Notification is what Alertmanager sends to a webhook.
type Notification struct {
	Receiver, Status string
	Alerts           []struct {
		Status              string
		StartsAt            time.Time
		Labels, Annotations map[string]string
	}
}

// Inbox stands for the receivers in alerts/alertmanager.yaml, and keeps the notifications.
type Inbox struct {
	Config string // alertmanager.yaml, with Inbox as all receivers

	mu       sync.Mutex                // guards received
	received map[string][]Notification // by receiver, oldest first
}

// NeedInbox starts an Inbox that ends with the test.
func NeedInbox(tb testing.TB) *Inbox {
	tb.Helper()
	in := &Inbox{}
	server := httptest.NewServer(in)
	tb.Cleanup(server.Close)
	example, err := os.ReadFile(alertsFile(tb, "alertmanager.yaml"))
	if err != nil {
		tb.Fatal(err)
	}
	in.Config = string(example)
	for _, name := range []string{"pager", "tickets", "deadman"} {
		url := "http://" + name + ".example.org"
		if !strings.Contains(in.Config, url) {
			tb.Fatalf("alertmanager.yaml has no receiver at %s", url)
		}
		in.Config = strings.ReplaceAll(in.Config, url, server.URL)
	}
	return in
}

// ServeHTTP keeps a notification.
func (in *Inbox) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var n Notification
	if err := json.NewDecoder(r.Body).Decode(&n); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.received == nil {
		in.received = map[string][]Notification{}
	}
	in.received[n.Receiver] = append(in.received[n.Receiver], n)
}

// Received returns the notifications for a receiver, such as "pager".
func (in *Inbox) Received(receiver string) []Notification {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.Clone(in.received[receiver])
}
