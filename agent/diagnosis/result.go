package diagnosis

import (
	"math"

	"github.com/grapevine-mesh/grapevine/internal/health"
)

// CompleteLegacy completes the problems of a status that an earlier version has saved.
func (s *Status) CompleteLegacy() {
	for i := range s.Problems {
		r := s.Problems[i].toResult()
		r.CompleteLegacy(s.Problems[i].Node, s.Time)
		s.Problems[i].setResult(&r)
	}
}

// describe sets the texts of a problem that no check has reported. The details may be empty.
func (p *Problem) describe(summary, details string) {
	r := p.toResult()
	r.Describe(summary, details)
	p.setResult(&r)
}

// setResult sets all fields that a result has, too.
func (p *Problem) setResult(r *health.Result) {
	*p = Problem{
		Node: p.Node, AgeSeconds: p.AgeSeconds, Followed: p.Followed,
		Check: r.Check, Subject: r.Subject, Status: r.Status,
		Reason: r.Reason, Summary: r.Summary, Details: r.Details, Log: r.Log, Names: r.Names,
		Fault: r.Fault, Form: r.Form, Blames: r.Blames, RulesOut: r.RulesOut, SameAs: r.SameAs, Breaks: r.Breaks, Exhausted: r.Exhausted,
		Since: r.Since, Began: r.Began, Harm: r.Harm,
	}
	if e := r.Evidence; e.Unit != "" && finite(e.Value) && finite(e.Threshold) {
		p.Evidence = &e
	}
}

func (p *Problem) toResult() health.Result {
	r := health.Result{
		Check: p.Check, Subject: p.Subject, Status: p.Status,
		Reason: p.Reason, Summary: p.Summary, Details: p.Details, Log: p.Log, Names: p.Names,
		Fault: p.Fault, Form: p.Form, Blames: p.Blames, RulesOut: p.RulesOut, SameAs: p.SameAs, Breaks: p.Breaks, Exhausted: p.Exhausted,
		Since: p.Since, Began: p.Began, Harm: p.Harm,
	}
	if p.Evidence != nil {
		r.Evidence = *p.Evidence
	}
	return r
}

// finite reports whether v can be written as a JSON number.
func finite(v float64) bool { return math.Abs(v) <= math.MaxFloat64 }
