package diagnosis

import (
	"fmt"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// maxNodesWithAllChecks is the size of a cluster up to which a status lists all checks of each node.
const maxNodesWithAllChecks = 40

// maxHeldAddresses is how many virtual addresses a status names for each node.
const maxHeldAddresses = 5

// worstByCheck returns the worst status of each check. Of a silent node, none is OK.
func worstByCheck(n *clusterview.Node, brief bool) map[string]health.Status {
	if n.Snapshot == nil {
		return nil
	}
	if brief && len(n.Snapshot.Results) == 0 {
		return nil
	}
	worst := map[string]health.Status{}
	add := func(check string, status health.Status) {
		if !n.Up {
			status = health.Worse(status, health.Unknown)
		}
		if !brief || status != health.OK {
			worst[check] = health.Worse(worst[check], status)
		}
	}
	if !brief {
		for _, check := range n.Checks() { // also those that are OK
			add(check, health.OK)
		}
	}
	for i := range n.Snapshot.Results {
		add(n.Snapshot.Results[i].Check, n.Snapshot.Results[i].Status)
	}
	return worst
}

// addFacts takes from n what is worth knowing although it is no problem.
func (s *Status) addFacts(n *clusterview.Node) {
	for _, certificate := range n.Snapshot.FactsOf(health.CertificateExpiry) {
		expires := certificate.Time()
		isNext := s.Expiry == nil || expires.Before(s.Expiry.Time)
		if isNext && expires.After(s.Time) && expires.Year() <= 9999 { // JSON has no later times
			s.Expiry = &Expiry{n.Name, certificate.Subject, expires}
		}
	}
	for _, run := range n.Snapshot.FactsOf(health.SmokeRun) {
		age := max(0, s.Time.Sub(run.Time()).Seconds())
		if s.Smoke == nil || age < s.Smoke.AgeSeconds { // several nodes may have made runs
			s.Smoke = readSmokeTest(n, age)
		}
	}
}

func readSmokeTest(n *clusterview.Node, age float64) *Smoke {
	var worst health.Result
	for _, r := range n.Snapshot.Results {
		if r.Check == "smoke" && r.Status.WorseThan(worst.Status) {
			worst = r
		}
	}
	if worst.Status != health.OK {
		return &Smoke{worst.Status, worst.Subject + ": " + worst.Reason, age}
	}
	steps := n.Snapshot.FactsOf(health.SmokeSteps).About("").Int()
	if steps == 0 {
		return &Smoke{health.Unknown, "a step did not succeed, but that is muted or not yet confirmed", age}
	}
	return &Smoke{health.OK, fmt.Sprintf("all %d steps succeeded", steps), age}
}
