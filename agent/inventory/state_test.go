package inventory

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

var noon = time.Date(2020, 1, 1, 12, 0, 0, 0, time.UTC)

// scanned returns the state after a scan at noon, and the empty files of its node.
func scanned(t *testing.T, found items) (*state, nodefiles.Files) {
	files := nodefiles.Files{Root: t.TempDir()}
	s := newState()
	s.update(found, files, noon)
	return s, files
}

func TestTimeOfAChange(t *testing.T) {
	now := noon.Add(time.Minute)
	for name, test := range map[string]struct {
		subject string
		changed time.Time
		want    string
	}{
		"since the last scan":         {"manifest /known", noon.Add(time.Second), "[12:00:01 false]"},
		"before the last scan":        {"manifest /known", noon.Add(-time.Hour), "[12:01:00 true]"},
		"in the future":               {"manifest /known", noon.Add(time.Hour), "[12:01:00 true]"},
		"a new file":                  {"manifest /new", noon.Add(time.Second), "[12:00:01 false]"},
		"an old file became readable": {"manifest /new", noon.Add(-time.Hour), "[]"},
		"a value became known":        {"boot machine", noon.Add(time.Second), "[]"},
	} {
		s, files := scanned(t, items{"manifest /known": {Digest: "1"}})
		found := items{"manifest /known": {Digest: "1"}}
		found[test.subject] = item{Digest: "2", Changed: test.changed}
		s.update(found, files, now)
		var got []string
		for _, c := range s.Changes {
			got = append(got, fmt.Sprintf("%s %v", c.Time.Format(time.TimeOnly), c.Noticed))
		}
		if fmt.Sprint(got) != test.want {
			t.Errorf("%s: got %v, want %s", name, got, test.want)
		}
	}
}

func TestOldChangeIsSharedOnce(t *testing.T) {
	s, files := scanned(t, items{"manifest /known": {Digest: "1"}})
	edited := items{"manifest /known": {Digest: "2", Changed: noon.Add(time.Minute)}}
	for _, want := range []int{1, 0} {
		if s.update(edited, files, noon.Add(2*sharedFor)); len(s.Changes) != want {
			t.Fatalf("the changes are %v, want %d", s.Changes, want)
		}
	}
}

func TestEachRebootIsNews(t *testing.T) {
	s, files := scanned(t, items{"boot machine": {Digest: "first"}})
	for i := range maxRepeats + 1 {
		s.update(items{"boot machine": {Digest: fmt.Sprint(i), Summary: "rebooted"}}, files, noon)
	}
	if len(s.Changes) != maxRepeats+1 {
		t.Errorf("the changes are %v", s.Changes)
	}
}

func TestNumberOfItemsIsLimited(t *testing.T) {
	s, files := scanned(t, nil)
	for i := range maxItems + 10 {
		s.update(items{fmt.Sprint("image job-", i): plainItem("v1")}, files, noon)
	}
	if len(s.Items) != maxItems {
		t.Errorf("%d items", len(s.Items))
	}
}

func TestWhatNodesCompare(t *testing.T) {
	mtu := map[string]setting{"mtu": {Value: "1450"}}
	s, _ := scanned(t, items{
		"image gone":         plainItem("v1"),
		"image here":         plainItem("v1"),
		"version kubelet":    plainItem("v2"),
		"credential /sa.key": {Digest: "1"},
		"network-file /cni":  {Digest: "1", Settings: mtu},
		"runtime-file /toml": {Digest: "1", Settings: mtu, Checksum: "abcd"},
	})
	want := health.Facts{
		{Name: health.Setup, Subject: "image here", Value: "v1"},
		{Name: health.Setup, Subject: "runtime-file /toml", Value: "checksum abcd"},
		{Name: health.Setup, Subject: "setting runtime mtu", Value: "1450"},
		{Name: health.Setup, Subject: "version kubelet", Value: "v2"},
	}
	if got := s.setup(items{"image here": {}}); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestDescribe(t *testing.T) {
	with := func(digest, value string, names ...string) item {
		it := item{Summary: "edited", Settings: map[string]setting{}}
		for _, name := range names {
			it.Settings[name] = setting{Noun: "flag", Digest: digest, Value: value}
		}
		return it
	}
	large := item{Large: true, Summary: "edited"}
	for name, test := range map[string]struct {
		before, after item
		want          string
	}{
		"repaired":           {item{Invalid: true}, with("1", "", "a"), "edited, can be parsed again"},
		"no longer large":    {large, with("1", "", "a"), "edited"},
		"many flags":         {with("1", ""), with("1", "", "a", "b", "c", "d", "e"), "new flag a, new flag b, new flag c, and 2 more"},
		"value now hidden":   {with("1", "x", "a"), with("2", "", "a"), "flag a changed"},
		"value was hidden":   {with("1", "", "a"), with("2", "x", "a"), "flag a changed"},
		"only its password":  {with("1", "ci:***@x", "a"), with("2", "ci:***@x", "a"), "flag a changed"},
		"password of a name": {item{Value: "ci:***@x"}, item{Value: "ci:***@x"}, "password changed"},
	} {
		if got := describe(test.before, test.after); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestFormatsOfFiles(t *testing.T) {
	const dropIn = "kind: KubeletConfiguration\nmaxPods: 9"
	keys := func(count int) (list string) {
		for i := range count {
			list += fmt.Sprintf("key%d: 1, ", i)
		}
		return list
	}
	for name, test := range map[string]struct{ subject, content, want string }{
		"a drop-in of the kubelet":   {"kubelet-file /10.conf", dropIn, "[kind= maxPods=9]"},
		"only the kubelet has those": {"runtime-file /10.conf", dropIn, "[]"},
		"a copy of a manifest":       {"manifest /etcd.bak", "spec: {containers: [{args: [--data-dir=/a]}]}", "[--data-dir=/a]"},
		"a CNI configuration":        {"network-file /10.conflist", `{"mtu": 1450}`, "[mtu=1450]"},
		"a value that is no word":    {"runtime-file /a.toml", "snapshotter = a b", "[snapshotter=]"},
		"a variable with flags":      {"kubelet-file /env", `ARGS="--max-pods=9"`, "[--max-pods=9 ARGS=]"},
		"a name with spaces":         {"kubelet-file /a.yaml", "two words: 1", "[]"},
		"a deep tree":                {"kubelet-file /a.yaml", strings.Repeat("a: {", 101) + keys(maxSettings+1) + strings.Repeat("}", 101), "[]"},
		"too many settings":          {"kubelet-file /a.yaml", "{" + keys(maxSettings+1) + "}", "too large"},
		"a value after its flag":     {"manifest /a.yaml", "args: [--data-dir, /a]", "[--data-dir=/a]"},
		"a long text":                {"runtime-file /a.toml", "mtu = 1" + strings.Repeat("\n", maxText), "too large"},
	} {
		file := configItem(change.ParseKey(test.subject), test.content)
		var pairs []string
		for name, s := range file.Settings {
			pairs = append(pairs, name+"="+s.Value)
		}
		got := fmt.Sprint(slices.Sorted(slices.Values(pairs)))
		if file.Large {
			got = "too large"
		}
		if got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}
