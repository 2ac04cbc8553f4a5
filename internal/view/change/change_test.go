package change

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

var noon = time.Date(2020, 1, 1, 12, 0, 0, 0, time.UTC)

func TestClockReferenceIsTheOldestProblem(t *testing.T) {
	got := ClockReference([]health.Result{
		{Check: "ok", Since: noon.Add(-time.Hour)},
		{Check: "disk", Subject: "/var", Status: health.Warning, Since: noon},
		{Check: "later", Status: health.Critical, Since: noon.Add(time.Hour)},
		{Check: "timeless", Status: health.Critical},
	})
	if want := (health.Facts{{Name: health.ClockReference, Subject: "disk /var", Value: health.TimeValue(noon)}}); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTimesOfChangesAreCorrected(t *testing.T) {
	for name, test := range map[string]struct {
		check, subject string
		offset, want   time.Duration
	}{
		"a wrong clock":        {"disk", "/var", -minClockError, -minClockError},
		"the delay of a frame": {"disk", "/var", minClockError - 1, 0},
		"another check":        {"system", "/var", time.Hour, 0},
		"another subject":      {"disk", "/", time.Hour, 0},
	} {
		facts := ClockReference([]health.Result{{Check: "disk", Subject: "/var", Status: health.Warning, Since: noon}})
		facts = append(facts, Change{Time: noon}.Fact(), health.Fact{Name: health.Change, Subject: "no time"})
		results := []health.Result{{Check: test.check, Subject: test.subject, Since: noon.Add(test.offset)}}
		got := Of(&clusterview.Node{Last: &health.Snapshot{Facts: facts.Sorted(), Results: results}})
		if len(got) != 1 || got[0].Time.Sub(noon) != test.want {
			t.Errorf("%s: %v, want a correction by %v", name, got, test.want)
		}
	}
}

// nodesWith returns the nodes a, b and so on. Each list has the value of one kubelet file, with a letter for each node.
func nodesWith(files map[string]string) (nodes []clusterview.Node) {
	for i := range files["/config"] {
		var facts health.Facts
		for name, values := range files {
			facts = append(facts, health.Fact{Name: health.Setup, Subject: Subject(KubeletFile, name), Value: values[i : i+1]})
		}
		nodes = append(nodes, clusterview.Node{Name: string(rune('a' + i)), Snapshot: &health.Snapshot{Facts: facts.Sorted()}})
	}
	return nodes
}

func TestOddities(t *testing.T) {
	config := []Oddity{{Key: Key{KubeletFile, "/config"}, Value: "x", Usual: "-", Failing: 2, Healthy: 5}}
	for name, test := range map[string]struct {
		files   map[string]string
		failing int
		want    []Oddity
	}{
		"two of seven":                {map[string]string{"/config": "xx-----", "/same": "-------"}, 2, config},
		"two of six may be chance":    {map[string]string{"/config": "xx----"}, 2, nil},
		"another pair stands out":     {map[string]string{"/config": "xx-----", "/other": "--yy---"}, 2, nil},
		"by what does not matter":     {map[string]string{"/config": "xx-----", "/harmless": "--yy---"}, 2, config},
		"only one of the two has it":  {map[string]string{"/config": "x------"}, 2, nil},
		"a healthy node has it, too":  {map[string]string{"/config": "xxx----"}, 2, nil},
		"each node has its own value": {map[string]string{"/config": "abcdefghijklmnopqrstuvwxyz"}, 1, nil},
		"beside individual files": {map[string]string{"/config": "x-------------------", "/address": "abcdefghijklmnopqrst"}, 1,
			[]Oddity{{Key: Key{KubeletFile, "/config"}, Value: "x", Usual: "-", Failing: 1, Healthy: 19}}},
		"no node fails":  {map[string]string{"/config": "xx-----"}, 0, nil},
		"all nodes fail": {map[string]string{"/config": "xx-----"}, 7, nil},
	} {
		nodes := nodesWith(test.files)
		got := Oddities(nodes[:test.failing], nodes[test.failing:], func(k Key) bool { return k.Name != "/harmless" })
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, test.want)
		}
	}
}

func TestRareVariantsAreListedAsOne(t *testing.T) {
	for values, want := range map[string]Variant{
		"123456":  {"6", []string{"f"}},
		"1234567": {"other values", []string{"f", "g"}},
	} {
		differences := Differences(nodesWith(map[string]string{"/config": values, "/same": "-------"}))
		if len(differences) != 1 {
			t.Fatalf("the differences are %v", differences)
		}
		if diff := cmp.Diff([]Variant{want}, differences[0].Listed()[5:]); diff != "" {
			t.Errorf("%s (-want +got):\n%s", values, diff)
		}
	}
}

func TestGapOfTheWholeNode(t *testing.T) {
	for path, want := range map[string]string{"": "changes", "/opt": "changes in /opt"} {
		gap := Gap{Path: path, Since: noon, Why: "no response"}
		if got := GapsOf(&health.Snapshot{Facts: gap.Facts().Sorted()}); !slices.Equal(got, []Gap{gap}) || gap.What() != want {
			t.Errorf("%q: %v, %q", path, got, gap.What())
		}
	}
}

func TestMovedRecordKeepsItsID(t *testing.T) {
	r := Record{Change: Change{Time: noon}}
	shared := func() Shared { return Of(&clusterview.Node{Last: &health.Snapshot{Facts: health.Facts{r.Fact()}}})[0] }
	before := shared()
	r.Move(-time.Hour)
	if after := shared(); !after.IsSame(before) || !after.Time.Equal(noon.Add(-time.Hour)) {
		t.Errorf("%+v becomes %+v", before, after)
	}
}

func TestEqualNodesDoNotDiffer(t *testing.T) {
	const ofK3s = "/var/lib/rancher/k3s/agent/a.conf"
	// Each text has a letter for each of two servers and two workers. A space is a version without that fact.
	for name, test := range map[string]struct{ file, checksums, contents, want string }{
		"own addresses":                {"/config", "abcd", "xxxx", "[]"},
		"and a setting":                {"/config", "abcd", "xxxy", "[{x [a b c]} {y [d]}]"},
		"a shared address on one node": {"/config", "aaaa", "yxxx", "[]"},
		"an earlier version":           {"/config", "aaab", "xx y", "[{a [a b c]} {b [d]}]"},
		"written by role":              {ofK3s, "aabb", "    ", "[]"},
		"within a role":                {ofK3s, "aabc", "xxyz", "[{y [c]} {z [d]}]"},
		"not written by k3s":           {"/config", "aabb", "xxyy", "[{x [a b]} {y [c d]}]"},
	} {
		var nodes []clusterview.Node
		for i, role := range []string{"server", "server", "worker", "worker"} {
			subject := Subject(KubeletFile, test.file)
			facts := health.Facts{
				{Name: health.Installation, Subject: "installer", Value: "k3s"},
				{Name: health.Installation, Subject: "role", Value: role},
				{Name: health.Setup, Subject: subject, Value: test.checksums[i : i+1]},
			}
			if test.contents[i] != ' ' {
				facts = append(facts, health.Fact{Name: health.Content, Subject: subject, Value: test.contents[i : i+1]})
			}
			nodes = append(nodes, clusterview.Node{Name: string(rune('a' + i)), Snapshot: &health.Snapshot{Facts: facts.Sorted()}})
		}
		var variants []Variant
		for _, d := range Differences(nodes) {
			variants = append(variants, d.Variants...)
		}
		if got := fmt.Sprint(variants); got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}
