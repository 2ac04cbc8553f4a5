package cluster

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// requestsPath lists the requests that the API server executes or has queued.
const requestsPath = "/debug/api_priority_and_fairness/dump_requests"

const (
	// A client floods with so many requests at once. A controller that starts has as many, but not for floodTime.
	floodLists  = 8
	floodQueued = 50
	floodTime   = 18 * time.Second
	// floodPause is the time without such requests after which a flood is over.
	floodPause = 15 * time.Second
	// slowResponse is the objective of Kubernetes for the 99th percentile of small requests.
	slowResponse = time.Second
)

// clients finds those that flood an API server. The agent's own requests do not show that: priority and fairness protects them.
type clients struct {
	api    *kube.Client
	floods map[string]*flood // by user
}

// load is what one user asks for at one moment.
type load struct {
	total, lists, queued int
	byRequest            map[string]int // such as "list pods"
}

type flood struct {
	load
	first, last time.Time
	doesHarm    bool // requests have had to wait, or there were twice floodLists
}

func (c *clients) check(ctx context.Context, r *report) error {
	answer := c.api.Request(ctx, requestsPath+"?includeRequestDetails=1")
	if answer.Code == http.StatusNotFound || answer.Code == http.StatusForbidden {
		r.About("clients", "").Note("the API server does not list its requests")
		return nil
	}
	if err := kube.CheckResponse(&answer, requestsPath); err != nil {
		return err
	}
	c.update(parseLoads(string(answer.Body)), answer.Request > slowResponse, r.Now())
	users := slices.SortedFunc(maps.Keys(c.floods), func(a, b string) int {
		return cmp.Or(c.floods[b].status().Compare(c.floods[a].status()), cmp.Compare(a, b))
	})
	for _, user := range check.AtMost(r.Report, maxFindings, "clients that flood", users) {
		c.floods[user].report(r, text.Clip(user, 150))
	}
	return nil
}

func (c *clients) update(loads map[string]*load, isSlow bool, now time.Time) {
	floods := map[string]*flood{}
	for user, f := range c.floods {
		if f.hasLasted() && now.Sub(f.last) < floodPause {
			floods[user] = f
		}
	}
	for user, l := range loads {
		// The control plane queues many writes when a large job starts.
		isControlPlane := strings.HasPrefix(user, "system:kube-") || strings.HasPrefix(user, "system:serviceaccount:kube-system:")
		fillsQueues := l.queued >= floodQueued && !isControlPlane
		if l.lists < floodLists && !fillsQueues {
			continue
		}
		f := cmp.Or(c.floods[user], &flood{first: now})
		f.load = *l
		f.last = now
		f.doesHarm = f.doesHarm || isSlow || l.queued > 0 || l.lists >= 2*floodLists
		floods[user] = f
	}
	c.floods = floods
}

func (f *flood) hasLasted() bool { return f.last.Sub(f.first) >= floodTime }

func (f *flood) status() health.Status {
	switch {
	case !f.hasLasted():
		return health.OK
	case f.doesHarm:
		return health.Critical
	}
	return health.Warning
}

func (f *flood) report(r *report, user string) {
	subject := r.about(fault.FloodKind, user, "client "+user)
	if !f.hasLasted() {
		return
	}
	usual := slices.MaxFunc(slices.Sorted(maps.Keys(f.byRequest)), func(a, b string) int { return f.byRequest[a] - f.byRequest[b] })
	subject.Find(f.status(), "floods the API server: %d requests at once, %d of them queued, mostly to %s", f.total, f.queued, text.Clip(usual, 80)).
		Is(fault.OneClient).
		Breaks(fault.APIServer)
}

// parseLoads reads the table of requests, whose columns differ between versions of Kubernetes.
func parseLoads(table string) map[string]*load {
	header, rows, _ := strings.Cut(table, "\n")
	columns := strings.Split(strings.ReplaceAll(header, " ", ""), ",")
	loads := map[string]*load{}
	for row := range strings.Lines(rows) {
		cells := strings.Split(row, ",")
		cell := func(column string) string {
			if i := slices.Index(columns, column); i >= 0 && i < len(cells) {
				return strings.TrimSpace(cells[i])
			}
			return ""
		}
		user := cell("UserName")
		verb := cell("Verb")
		if user == "" || user == "system:apiserver" || verb == "watch" {
			continue
		}
		if loads[user] == nil {
			loads[user] = &load{byRequest: map[string]int{}}
		}
		l := loads[user]
		l.total++
		l.byRequest[verb+" "+cell("Resource")]++
		if verb == "list" {
			l.lists++
		}
		if cell("RequestIndexInQueue") != "-1" {
			l.queued++
		}
	}
	return loads
}
