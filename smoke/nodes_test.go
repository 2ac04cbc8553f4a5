package smoke

import (
	"fmt"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestFindSkipReason(t *testing.T) {
	addTaint := func(effect corev1.TaintEffect) func(*corev1.Node) {
		return func(n *corev1.Node) { n.Spec.Taints = []corev1.Taint{{Key: "own", Effect: effect}} }
	}
	for _, c := range []struct {
		want string
		edit func(*corev1.Node)
	}{
		{"", addTaint(corev1.TaintEffectPreferNoSchedule)},
		{"tainted own:NoSchedule", addTaint(corev1.TaintEffectNoSchedule)},
		{"tainted own:NoExecute", addTaint(corev1.TaintEffectNoExecute)},
		{"", func(n *corev1.Node) {
			n.Status.NodeInfo = corev1.NodeSystemInfo{OperatingSystem: "linux", Architecture: runtime.GOARCH}
		}},
		{"being removed", func(n *corev1.Node) { n.DeletionTimestamp = &metav1.Time{} }},
		{"cordoned", func(n *corev1.Node) { n.Spec.Unschedulable = true }},
		{"running windows", func(n *corev1.Node) { n.Status.NodeInfo.OperatingSystem = "windows" }},
		{"of the architecture s390x, and the image is for", func(n *corev1.Node) { n.Status.NodeInfo.Architecture = "s390x" }},
		{"not ready", func(n *corev1.Node) { n.Status.Conditions = nil }},
		{"not ready: no network", func(n *corev1.Node) {
			n.Status.Conditions[0].Status = corev1.ConditionFalse
			n.Status.Conditions[0].Message = "no network"
		}},
	} {
		ready := corev1.NodeCondition{Type: corev1.NodeReady, Status: corev1.ConditionTrue}
		node := &corev1.Node{Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{ready}}}
		c.edit(node)
		got := findSkipReason(node)
		if !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}

func TestSelectNodes(t *testing.T) {
	const ready = `"status": {"conditions": [{"type": "Ready", "status": "True"}]}`
	twoPages := map[string]string{
		"":     `{"metadata": {"continue": "next"}, "items": [{"metadata": {"name": "a"}, ` + ready + `}, {"metadata": {"name": "b"}}]}`,
		"next": `{"items": [{"metadata": {"name": "c"}, ` + ready + `}]}`,
	}
	for name, c := range map[string]struct {
		pages                 map[string]string // by their token
		wanted                []string
		wantNodes, wantReason string
	}{
		"all pages":        {twoPages, nil, "a c", ""},
		"one by name":      {twoPages, []string{"c"}, "c", ""},
		"a wrong name":     {twoPages, []string{"d"}, "", "there is no node d"},
		"none can be used": {twoPages, []string{"b"}, "", "none of the 1 nodes can be used: b is not ready"},
		"no nodes":         {map[string]string{"": "{}"}, nil, "", "the cluster has no nodes"},
		"another server":   {map[string]string{"": "<html>"}, nil, "", `is no object of Kubernetes: "<html>"; ` + WithoutCluster},
	} {
		t.Run(name, func(t *testing.T) {
			r := newFakeRun(t, func(w http.ResponseWriter, request *http.Request) {
				fmt.Fprint(w, c.pages[request.FormValue("continue")])
			})
			r.report.Nodes = nil
			r.mayHaveObjects = false
			r.options.Nodes = c.wanted
			v := r.selectNodes(t.Context())
			nodes := strings.Join(slices.Sorted(slices.Values(r.report.Nodes)), " ")
			if nodes != c.wantNodes || !strings.HasSuffix(v.reason, c.wantReason) || v.passed() != (c.wantReason == "") {
				t.Errorf("nodes %q: %s", nodes, v.reason)
			}
		})
	}
}

func makeCandidates(count int) []candidate {
	candidates := make([]candidate, count)
	for i := range candidates {
		candidates[i].name = fmt.Sprintf("node-%d", i)
	}
	return candidates
}

// TestEachNodeHasItsTurn expects every node to be tested in each round, with changing partners.
func TestEachNodeHasItsTurn(t *testing.T) {
	for _, count := range []int{2, 3, 5, 20, 60} {
		lastTurn := map[string]int{}
		pairs := map[string]bool{}
		for turn := range 20 * count {
			chosen := chooseNodes(makeCandidates(count), uint64(turn))
			if len(chosen) != 2 || chosen[0] == chosen[1] {
				t.Fatalf("%d nodes: chosen are %v", count, chosen)
			}
			for _, name := range chosen {
				if waited := turn - lastTurn[name]; waited > count {
					t.Errorf("%d nodes: %s was not tested for %d turns", count, name, waited)
				}
				lastTurn[name] = turn
			}
			slices.Sort(chosen)
			pairs[fmt.Sprint(chosen)] = true
		}
		possiblePairs := count * (count - 1) / 2
		if len(lastTurn) != count || len(pairs) < min(possiblePairs, 10*count)*3/4 {
			t.Errorf("%d nodes: %d were tested, in %d pairs", count, len(lastTurn), len(pairs))
		}
	}
}

// TestUnusableNodeKeepsItsPlace expects that the other nodes keep their turns while one of them
// comes and goes.
func TestUnusableNodeKeepsItsPlace(t *testing.T) {
	const count = 20
	lastTurn := map[string]int{}
	for turn := range 20 * count {
		candidates := makeCandidates(count)
		unstable := &candidates[7]
		if turn%3 > 0 {
			unstable.skipReason = "not ready"
		}
		for _, name := range chooseNodes(candidates, uint64(turn)) {
			if unstable.skipReason != "" && name == unstable.name {
				t.Errorf("%s was chosen, which is not ready", name)
			}
			if waited := turn - lastTurn[name]; waited > count && name != unstable.name {
				t.Errorf("%s was not tested for %d turns", name, waited)
			}
			lastTurn[name] = turn
		}
	}
}

func TestChooseFewNodes(t *testing.T) {
	cordoned := candidate{name: "c", skipReason: "cordoned"}
	for _, c := range []struct {
		candidates []candidate
		want       []string
	}{
		{nil, nil},
		{[]candidate{cordoned}, nil},
		{[]candidate{{name: "a"}, cordoned}, []string{"a"}},
		{[]candidate{{name: "a"}, {name: "b"}, cordoned}, []string{"a", "b"}},
	} {
		for turn := range uint64(4) {
			if got := slices.Sorted(slices.Values(chooseNodes(c.candidates, turn))); !slices.Equal(got, c.want) {
				t.Errorf("turn %d of %v: %v, want %v", turn, c.candidates, got, c.want)
			}
		}
	}
}
