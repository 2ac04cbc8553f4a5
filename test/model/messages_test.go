package model

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
)

// notice is what a message says about one alert.
type notice struct {
	Status      string
	Labels      struct{ Cause, Node, Severity string }
	Annotations struct{ Unconfirmed string }
	StartsAt    time.Time
	EndsAt      time.Time
	Fingerprint string

	sender string
	sentAt second
}

func (n notice) isFiring() bool { return n.Status == "firing" }

func (n notice) String() string {
	text := fmt.Sprintf("%v from %s: %s %s %q on %q since %v", n.sentAt, n.sender, n.Status, n.Labels.Severity, n.Labels.Cause, n.Labels.Node, secondOf(n.StartsAt))
	if !n.isFiring() {
		text += fmt.Sprint(" until ", secondOf(n.EndsAt))
	}
	return text
}

// receiver is a webhook that all nodes reach, also during a partition.
type receiver struct {
	mu      sync.Mutex
	notices []notice
}

type transport func(*http.Request) (*http.Response, error)

func (f transport) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func (r *receiver) transportOf(sender string) transport {
	return func(request *http.Request) (*http.Response, error) {
		var message struct{ Alerts []notice }
		if err := json.NewDecoder(request.Body).Decode(&message); err != nil {
			return nil, err
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		for _, n := range message.Alerts {
			n.sender = sender
			n.sentAt = now()
			r.notices = append(r.notices, n)
		}
		return httptest.NewRecorder().Result(), nil
	}
}

func (r *receiver) all() []notice {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.notices)
}

// openAt returns the alerts whose last message until a time says that they fire.
func (r *receiver) openAt(at second) (open []notice) {
	for _, n := range r.all() {
		if n.sentAt > at {
			break
		}
		open = slices.DeleteFunc(open, func(earlier notice) bool { return earlier.Fingerprint == n.Fingerprint })
		if n.isFiring() {
			open = append(open, n)
		}
	}
	return open
}

func (r *receiver) open() []notice { return r.openAt(now()) }

func (r *receiver) String() string {
	var b strings.Builder
	for _, n := range r.all() {
		fmt.Fprintln(&b, n)
	}
	return b.String()
}

func (c *cluster) checkMessages() {
	for _, th := range thingsOf(injectable) {
		if th.status == health.Critical {
			c.checkBeginnings(th)
		}
	}
	for _, n := range c.receiver.all() {
		if !n.isFiring() && kindOf(n.Labels.Cause) != nil {
			c.checkEnd(n)
		}
	}
	for _, n := range c.receiver.open() {
		c.fail("never resolved", n, "all is repaired since %v", c.end())
	}
}

// explanations returns what the diagnosis may take for the cause of a thing. It guesses that what begins during a fault
// of etcd's disks follows from that; for the programs of a node, only if that disk is on it.
func explanations(th thing) []thing {
	switch th.kind {
	case etcdDisk:
		return nil
	case kubelet:
		return []thing{{etcdDisk, th.node}, {runtime, th.node}}
	case runtime:
		return []thing{{etcdDisk, th.node}}
	}
	return thingsOf([]*kind{etcdDisk})
}

// isCause holds while a thing is broken, its agent runs, and nothing else may explain it. A partition may explain what uses the network.
func (c *cluster) isCause(th thing) condition {
	var explained []period
	for _, other := range explanations(th) {
		for _, p := range c.truth[other] {
			explained = append(explained, period{p.from, p.to + recoveryTime})
		}
	}
	for _, p := range c.partitions {
		if th.kind != kubelet && th.kind != runtime {
			explained = append(explained, period{p.from, p.to + recoveryTime})
		}
	}
	return c.broken(th).and(steadily(c.runs(th.node))).and(not(during(explained)))
}

// names reports whether an alert tells the reader to look at a thing, or at what explains it.
func (n notice) names(th thing) bool {
	named := thing{kindOf(n.Labels.Cause), n.Labels.Node}
	isMember := named.kind == lostQuorum && th.kind == etcdMember // its description lists the members
	return named == th || isMember || slices.Contains(explanations(th), named)
}

// checkBeginnings looks for a message about each time at which a thing was a cause.
func (c *cluster) checkBeginnings(th thing) {
	namesIt := func(n notice) bool { return n.names(th) }
	for _, p := range c.isCause(th).lasting(messageTime, now()) {
		isKnown := slices.ContainsFunc(c.receiver.openAt(p.from+messageTime), namesIt)
		isTold := slices.ContainsFunc(c.receiver.all(), func(n notice) bool {
			return n.names(th) && n.sentAt >= p.from && secondOf(n.StartsAt) < p.to
		})
		if !isKnown && !isTold {
			c.fail("no message", th, "it was a cause during %v", p)
		}
		due := p.from + messageTime + updateTime
		if p.has(due) && !slices.ContainsFunc(c.receiver.openAt(due), namesIt) {
			c.fail("late message", th, "it was a cause during %v, but no alert fires at %v", p, due)
		}
	}
}

// checkEnd checks an alert that is resolved.
func (c *cluster) checkEnd(n notice) {
	others := slices.DeleteFunc(c.receiver.openAt(n.sentAt), func(other notice) bool { return other.Labels.Cause != n.Labels.Cause })
	hasOtherSeverity := slices.ContainsFunc(others, func(other notice) bool { return other.Labels.Node == n.Labels.Node })
	if hasOtherSeverity {
		return
	}
	end := secondOf(n.EndsAt)
	if n.Annotations.Unconfirmed != "" {
		if !c.hasLeft(n.Labels.Node, end) {
			c.fail("end in doubt", n, "no agent has left then")
		}
		return
	}
	k := kindOf(n.Labels.Cause)
	if k == lostQuorum && n.Labels.Node != "" && len(others) > 0 { // the alert of a member ends with its return
		k = etcdMember
	}
	isTrueEnd := false
	for _, th := range thingsOf([]*kind{k}) {
		if n.Labels.Node != "" && n.Labels.Node != th.node {
			continue
		}
		form := c.formOf(th, end-confirmTime) // another form may be another alert
		if c.isStillBroken(th, n.sender, end, n.sentAt) && form == c.formOf(th, n.sentAt) {
			c.fail("resolved while broken", th, "%v", n)
			return
		}
		isTrueEnd = isTrueEnd || c.endsAt(th, end) || form != c.formOf(th, end) || c.regainsQuorum(th, n, end)
	}
	if !isTrueEnd {
		c.fail("wrong end", n, "nothing has ended then")
	}
}

// regainsQuorum reports whether a lost quorum has ended for some nodes only: for one with the return of its member, or
// for a side of a partition.
func (c *cluster) regainsQuorum(th thing, n notice, end second) bool {
	if kindOf(n.Labels.Cause) != lostQuorum {
		return false
	}
	isOfMember := th.node == n.Labels.Node || c.isPartitioned(end)
	hasMemberReturned := isOfMember && c.endsAt(thing{etcdMember, th.node}, end)
	hasSideReturned := c.isPartitioned(end-meetTime) && !c.isPartitioned(end+earlyEnd)
	return hasMemberReturned || hasSideReturned || c.endsAt(thing{lostQuorum, th.node}, end)
}

// endsAt reports whether a fault has ended at about a time, or the agent of its node could first find that out.
func (c *cluster) endsAt(th thing, end second) bool {
	wasBroken := c.mayLookBroken(th, c.seesAll(th.node, th)).ever(period{end - messageEnd, end + 1})
	return wasBroken && !c.broken(th).throughout(period{end - confirmTime, end + earlyEnd + messageEnd})
}

// hasLeft reports whether the agent of a node, or of any if that is empty, was stopped at about a time, and stayed away.
func (c *cluster) hasLeft(node string, at second) bool {
	return slices.ContainsFunc(c.absences, func(a absence) bool {
		isOfNode := node == "" || a.node == node
		return isOfNode && a.why == stopped && a.length() >= awayTime && a.has(at+confirmTime)
	})
}
