package diagnosis

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const (
	// directWindow is how long before a problem a change of the failing thing counts.
	directWindow = 30 * time.Minute
	// indirectWindow is the same for what that thing uses, and for other nodes.
	indirectWindow = 3 * time.Minute
	// noticeDelay is how long a node may take to notice a change that has no time of its own.
	noticeDelay = 75 * time.Second
	// timeError is by how much the times of a change and of a problem may be off.
	timeError = 2 * time.Second

	maxHintedGroups    = 10
	maxChangeHints     = 3
	maxDifferenceHints = 2
)

// addHints adds changes and differences to the first groups of a diagnosed status.
func (e *Engine) addHints(s *Status, v *clusterview.View) {
	roots := slices.DeleteFunc(s.roots(), func(g *Group) bool { return g.Followed != "" || g.Status == health.Unknown })
	for _, g := range roots[:min(len(roots), maxHintedGroups)] {
		search := e.newHintSearch(g)
		g.Hints = Hints{Changes: search.changes(v)}
		if !g.ClusterWide {
			g.Hints.Differences = search.differences(v)
		}
	}
}

// hintSearch finds the hints of one group.
type hintSearch struct {
	group *Group
	own   []fault.Thing        // that change its faults, and those of the programs that it is about
	near  []fault.Thing        // these, and the things that change what they use or blame
	began map[string]time.Time // by failing node
}

func (e *Engine) newHintSearch(g *Group) *hintSearch {
	first := g.problems[0]
	own := []fault.Name{first.fault.Name, first.component, first.mainPart}
	if first.fault.OfPrograms {
		own = append(own, first.Breaks...)
	}
	near := slices.Concat(own, first.Breaks)
	for _, use := range first.fault.Needs() {
		near = append(near, use.Fault)
	}
	for _, suspect := range first.Blames {
		near = append(near, suspect.Fault)
	}
	h := &hintSearch{group: g, own: e.changedBy(own), near: e.changedBy(near), began: map[string]time.Time{}}
	for _, p := range g.problems {
		if began, isKnown := h.began[p.site]; !isKnown || p.Start().Before(began) {
			h.began[p.site] = p.Start()
		}
	}
	return h
}

// changedBy returns the things whose changes may cause one of the faults.
func (e *Engine) changedBy(names []fault.Name) (things []fault.Thing) {
	for _, name := range names {
		if f := e.faults[name]; f != nil {
			things = append(things, f.ChangedBy...)
		}
	}
	return things
}

func (h *hintSearch) concerns(key change.Key) bool {
	return key.Concerns(h.own) || key.IsOfPod(h.group.problems[0].Subject, h.group.problems[0].Node)
}

// changes returns the nearest changes. The same one on several nodes is one hint.
func (h *hintSearch) changes(v *clusterview.View) (hints []ChangeHint) {
	var all []ChangeHint
	for i := range v.Nodes {
		all = append(all, h.changesOn(&v.Nodes[i])...)
	}
	slices.SortStableFunc(all, func(a, b ChangeHint) int { return cmp.Compare(math.Abs(a.SecondsBefore), math.Abs(b.SecondsBefore)) })
	for _, c := range all {
		same := slices.IndexFunc(hints, func(other ChangeHint) bool { return other.Key == c.Key && other.What == c.What })
		if same >= 0 {
			hints[same].Nodes = append(hints[same].Nodes, c.Nodes...)
		} else if len(hints) < maxChangeHints {
			hints = append(hints, c)
		}
	}
	for i := range hints {
		slices.Sort(hints[i].Nodes)
	}
	return hints
}

// changesOn returns the last change of each thing before the problem. Later ones are attempts to repair it.
func (h *hintSearch) changesOn(n *clusterview.Node) (hints []ChangeHint) {
	began, isFailing := h.began[n.Name]
	window := directWindow
	if !isFailing {
		began = h.group.Since
		window = indirectWindow
	}
	for _, shared := range change.Of(n) {
		before := began.Sub(shared.Time)
		if before > window || before < -noticeDelay {
			continue
		}
		c, isValid := shared.Decode()
		if !isValid || !h.mayExplain(c, before, isFailing) {
			continue
		}
		hint := ChangeHint{Change: c, Nodes: []string{n.Name}, SecondsBefore: math.Round(before.Seconds())}
		earlier := slices.IndexFunc(hints, func(other ChangeHint) bool { return other.Key == c.Key })
		if earlier < 0 {
			hints = append(hints, hint)
		} else if math.Abs(hint.SecondsBefore) <= hints[earlier].SecondsBefore {
			hints[earlier] = hint
		}
	}
	return hints
}

func (h *hintSearch) mayExplain(c change.Change, before time.Duration, isOnFailingNode bool) bool {
	if before < -timeError && !c.Noticed {
		return false
	}
	if isOnFailingNode && h.concerns(c.Key) {
		return true
	}
	reaches := isOnFailingNode || c.AffectsCluster()
	return reaches && before <= indirectWindow && c.Concerns(h.near)
}

func (h *hintSearch) differences(v *clusterview.View) (hints []DifferenceHint) {
	failing, healthy := h.splitNodes(v)
	for _, oddity := range change.Oddities(failing, healthy, h.concerns) {
		hint := DifferenceHint{Oddity: oddity}
		for _, shared := range change.Of(&failing[0]) {
			if c, isValid := shared.Decode(); isValid && c.Key == oddity.Key {
				hint.Since = c.Time
				hint.Before = c.Before
			}
		}
		hints = append(hints, hint)
	}
	// A pool of nodes differs in many ways. Versions and settings say more than its hardware, or a checksum.
	telling := []change.Kind{change.Machine, change.Sysctl, change.Setting, change.Image, change.Version}
	slices.SortStableFunc(hints, func(a, b DifferenceHint) int { return slices.Index(telling, b.Kind) - slices.Index(telling, a.Kind) })
	return hints[:min(len(hints), maxDifferenceHints)]
}

// splitNodes returns the failing nodes, and those that could have the same problem but do not. If only control
// plane nodes fail, workers prove nothing.
func (h *hintSearch) splitNodes(v *clusterview.View) (failing, healthy []clusterview.Node) {
	first := h.group.problems[0]
	hasProblem := func(r health.Result) bool { return r.Check == first.Check && r.Status != health.OK }
	for _, n := range v.Nodes {
		_, isFailing := h.began[n.Name]
		isChecked := !first.reported || n.Runs(first.Check)
		if isFailing {
			failing = append(failing, n)
		} else if isChecked && n.Up && n.Snapshot != nil && !slices.ContainsFunc(n.Snapshot.Results, hasProblem) {
			healthy = append(healthy, n)
		}
	}
	isWorker := func(n clusterview.Node) bool { return !n.Runs("etcd") && !n.Runs("scheduler") }
	if !slices.ContainsFunc(failing, isWorker) {
		healthy = slices.DeleteFunc(healthy, isWorker)
	}
	return failing, healthy
}
