package etcd

import (
	"slices"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// judgeLearner reports a member that stays a learner for longer than a join takes.
func (c *checker) judgeLearner(r *check.Report, subject *check.Subject, m *member) {
	if !m.status.IsLearner {
		return
	}
	if c.isJoining(r, m) {
		subject.Note("is joining as a learner: it serves no client until it is promoted")
		return
	}
	subject.Warning("is still a learner: it was not promoted within %s, so it serves no client and does not vote", text.Duration(startupAllowance)).
		Of(fault.EtcdLearnerKind).Is(fault.NotPromoted)
}

// isJoining reports whether a learner is new. A voter never becomes a learner, so the start of its process counts, too.
func (c *checker) isJoining(r *check.Report, m *member) bool {
	age := c.learnerSince.age(m.id, r.Now())
	if m.local != nil && !m.exported.started.IsZero() { // the clock of another machine may differ
		age = max(age, r.Now().Sub(m.exported.started))
	}
	return age < startupAllowance
}

// judgeListedLearner reports a learner that no agent checks.
func (c *checker) judgeListedLearner(r *check.Report, subject *check.Subject, m *member, id uint64) {
	isCheckedHere := slices.ContainsFunc(c.members, func(other *member) bool { return other.id == id })
	isJoining := c.learnerSince.age(id, r.Now()) < startupAllowance
	if isJoining || isCheckedHere || c.reported.isChecked(health.EtcdID(id)) {
		return
	}
	subject.Warning("has a member that is still a learner: %s at %s serves no client and does not vote", m.known.name(id), m.known.address(id)).
		Of(fault.EtcdLearnerKind).Fills(fault.MemberBlank, health.EtcdID(id).String())
}
