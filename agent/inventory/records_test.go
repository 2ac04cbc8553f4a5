package inventory

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

func TestLastOfManyRepeatsIsKnown(t *testing.T) {
	s, files := scanned(t, items{"sysctl a": plainItem("0")})
	for i := 1; i <= 9; i++ {
		s.update(items{"sysctl a": plainItem(fmt.Sprint(i % 2))}, files, noon.Add(time.Duration(i)*time.Minute))
	}
	var got []string
	for _, r := range s.Changes {
		got = append(got, fmt.Sprintf("%d %s %d", r.Time.Minute(), r.What, r.Repeats))
	}
	if want := []string{"1 0 to 1 0", "2 1 to 0 0", "3 0 to 1 0", "4 1 to 0 0", "9 0 to 1 5"}; !slices.Equal(got, want) || s.Count != len(want) {
		t.Errorf("got %q, and the count is %d", got, s.Count)
	}
}

func TestManyChangesAtOnce(t *testing.T) {
	s, files := scanned(t, items{"sysctl earlier": plainItem("0")})
	s.update(items{"sysctl earlier": plainItem("1")}, files, noon)
	found := items{"manifest /culprit.yaml": {Digest: "1", Changed: noon}}
	for i := range 400 {
		found[fmt.Sprintf("credential /%d.crt", i)] = item{Digest: "1", Changed: noon.Add(time.Second)}
	}
	s.update(found, files, noon.Add(time.Minute))
	var others []string
	for _, r := range s.Changes {
		if r.Kind != change.Credential {
			others = append(others, r.String())
		}
	}
	want := []string{"earlier (0 to 1)", "/culprit.yaml (new file)", "336 more changes of the kind credential (too many to list)"}
	if !slices.Equal(others, want) || len(s.Changes) != len(want)+64 || len(s.edits) != 401 {
		t.Errorf("%d changes and %d edits, among them %q", len(s.Changes), len(s.edits), others)
	}
}

func TestEarlierChangesOfAThingGiveWayFirst(t *testing.T) {
	s, files := scanned(t, items{"sysctl once": plainItem("0"), "sysctl often": plainItem("0")})
	for i := 1; i < 300; i++ {
		s.update(items{"sysctl once": plainItem("1"), "sysctl often": plainItem(fmt.Sprint(i))}, files, noon.Add(time.Duration(i)*time.Second))
	}
	first, last := s.Changes[0].String(), s.Changes[len(s.Changes)-1].String()
	if first != "once (0 to 1)" || last != "often (298 to 299)" || sizeOf(s.Changes) > maxSharedBytes || s.Count != 300 {
		t.Errorf("from %s to %s: %d bytes, and the count is %d", first, last, sizeOf(s.Changes), s.Count)
	}
}

func TestTimesFollowTheClock(t *testing.T) {
	s, files := scanned(t, items{"manifest /a": {Digest: "1"}})
	s.update(items{"manifest /a": {Digest: "2", Changed: noon}}, files, noon)
	s.move(-time.Hour)
	corrected := noon.Add(-time.Hour)
	found := items{"manifest /a": {Digest: "2", Changed: noon}, "manifest /b": {Digest: "1", Changed: corrected.Add(time.Second)}}
	s.update(found, files, corrected.Add(time.Minute))
	got := []time.Time{s.Items["manifest /a"].Changed}
	for _, r := range s.Changes {
		got = append(got, r.Time)
	}
	if !slices.Equal(got, []time.Time{corrected, corrected, corrected.Add(time.Second)}) {
		t.Errorf("got %v", got)
	}
}

func TestLargeInventoryIsReadAgain(t *testing.T) {
	tracker := newTracker(t)
	edit(t, tracker, `(echo args:; seq -f '- --`+strings.Repeat("some-long-name-", 5)+`%g=1' 250) >big; for i in $(seq 60); do cp big $M$i; done`)
	got := edit(t, New(tracker.cfg), "sed -i s/v1/v2/ $M")
	if len(got) != 61 || got[60] != manifest+" (image from api:v1 to api:v2)" {
		t.Errorf("got %q", got)
	}
}

func TestWhatIsAnUpgrade(t *testing.T) {
	pod := func(image, flag string) item {
		return configItem(change.Key{Kind: change.Manifest}, fmt.Sprintf("{image: '%s', args: [--v=%s]}", image, flag))
	}
	for name, test := range map[string]struct {
		kind          change.Kind
		before, after item
		want          string
	}{
		"a program":        {change.Version, plainItem("v1"), plainItem("v2"), "v1 to v2"},
		"a sysctl":         {change.Sysctl, plainItem("1"), plainItem("2"), ""},
		"a tag":            {change.Image, plainItem("a:5000/b:v1"), plainItem("a:5000/b:v2"), "v1 to v2"},
		"another image":    {change.Image, plainItem("a:5000/b"), plainItem("a:5000/c"), ""},
		"another registry": {change.Image, plainItem("a/b:v1"), plainItem("c/b:v2"), ""},
		"a static pod":     {change.Manifest, pod("a:v1", "1"), pod("a:v2", "1"), "v1 to v2"},
		"with a flag":      {change.Manifest, pod("a:v1", "1"), pod("a:v2", "2"), ""},
	} {
		if got := describeUpgrade(change.Key{Kind: test.kind}, test.before, test.after); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
