package smoke

import (
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
)

// candidate is a node from which a run selects.
type candidate struct {
	name       string
	skipReason string // why it cannot run the pods of a test now, such as "cordoned"; empty if it can

	// needsFormerImage is true if the node seems to have the default image only under its former name.
	needsFormerImage bool
}

// selectNodes selects the nodes of the run. Its request is the first of a run, so it shows
// whether there is an API server.
func (r *run) selectNodes(ctx context.Context) verdict {
	listCtx, cancel := context.WithTimeout(ctx, firstAnswerTimeout)
	defer cancel()
	candidates, err := r.listCandidates(listCtx)
	if err != nil {
		v := r.explainError("list nodes", err)
		if !isRefusal(err) {
			v.reason += "; " + WithoutCluster
		}
		return v
	}
	if len(r.options.Nodes) > 0 {
		for _, name := range r.options.Nodes {
			if !slices.ContainsFunc(candidates, func(c candidate) bool { return c.name == name }) {
				return verdictf(health.Unknown, "there is no node %s", name)
			}
		}
		candidates = slices.DeleteFunc(candidates, func(c candidate) bool { return !slices.Contains(r.options.Nodes, c.name) })
	}
	r.report.Nodes = append(r.report.Nodes, chooseNodes(candidates, r.options.Turn)...)
	r.chooseImage(candidates)
	return r.reportCandidates(candidates)
}

// reportCandidates writes to the report which nodes were not selected. It fails if no node was
// selected.
func (r *run) reportCandidates(candidates []candidate) verdict {
	var reasons []string
	for _, c := range candidates {
		switch {
		case c.skipReason != "":
			r.report.Skipped = append(r.report.Skipped, Skipped{Node: c.name, Reason: c.skipReason})
			reasons = append(reasons, c.name+" is "+c.skipReason)
		case !slices.Contains(r.report.Nodes, c.name):
			r.report.Others = append(r.report.Others, c.name)
		}
	}
	switch {
	case len(candidates) == 0:
		return verdictf(health.Unknown, "the cluster has no nodes")
	case len(r.report.Nodes) == 0:
		return verdictf(health.Unknown, "none of the %d nodes can be used: %s", len(candidates), text.List(reasons, 5))
	case len(r.report.Nodes) == 1:
		r.report.Notes = append(r.report.Notes, "only "+r.report.Nodes[0]+" can be used: the network between nodes was not tested")
	}
	return verdict{}
}

// listCandidates reads all nodes of the cluster, page by page.
func (r *run) listCandidates(ctx context.Context) ([]candidate, error) {
	nodes := kube.Nodes(func(node *corev1.Node) (candidate, bool) {
		return candidate{name: node.Name, skipReason: findSkipReason(node), needsFormerImage: needsFormerImage(node)}, true
	})
	for {
		if isLast, err := nodes.ReadPage(ctx, r.client); isLast || err != nil {
			return nodes.All(), err
		}
	}
}

// findSkipReason says why a node cannot run the pods of a test now. It returns "" if it can.
func findSkipReason(n *corev1.Node) string {
	system := n.Status.NodeInfo.OperatingSystem
	architecture := n.Status.NodeInfo.Architecture
	ready := kubestatus.ReadyCondition(n)
	switch {
	case system != "" && system != "linux":
		return "running " + system
	case architecture != "" && architecture != runtime.GOARCH:
		return fmt.Sprintf("of the architecture %s, and the image is for %s", architecture, runtime.GOARCH)
	case n.DeletionTimestamp != nil:
		return "being removed"
	case n.Spec.Unschedulable:
		return "cordoned"
	case ready.Status == "":
		return "not ready"
	case ready.Status != corev1.ConditionTrue:
		return "not ready: " + text.Clip(ready.Message, 200)
	}
	for _, taint := range n.Spec.Taints {
		if taint.Effect == corev1.TaintEffectNoSchedule || taint.Effect == corev1.TaintEffectNoExecute {
			return "tainted " + taint.ToString()
		}
	}
	return ""
}

// chooseNodes returns the nodes of a turn: two, or fewer if no more can be used.
//
// A round is as many turns as it takes to test every node once, two in each turn. Each round
// shuffles the nodes in another way, so that the pairs change. A node that cannot be used keeps
// its place in the order, and the next usable one replaces it.
func chooseNodes(candidates []candidate, turn uint64) []string {
	if len(candidates) == 0 {
		return nil
	}
	turnsPerRound := uint64(len(candidates)+1) / 2
	round := turn / turnsPerRound
	first := int(turn%turnsPerRound) * 2
	order := slices.Clone(candidates)
	rand.New(rand.NewPCG(round, 0)).Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	var chosen []string
	for i := range order {
		c := order[(first+i)%len(order)]
		if c.skipReason == "" && len(chosen) < 2 {
			chosen = append(chosen, c.name)
		}
	}
	return chosen
}
