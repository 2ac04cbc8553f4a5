package faults

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// observation is what the agents have said about a fault, since the end of its injection. A time of 0 means never.
type observation struct {
	timeToCause  time.Duration // until all agents have named it first
	timeToReason time.Duration
	reason       string   // the words on the screen
	otherCauses  []string // IDs, in the last answer of the observer
}

// lookForReason holds a fault until its cause and reason are shown. It returns the measurements for the documentation.
func (c *cluster) lookForReason(t *testing.T, f fault) []string {
	var o observation
	c.record(t, f, func(rec *recording) {
		o = c.observe(t, rec)
		screen := c.readScreen(t)
		try.Must(t, os.WriteFile(filepath.Join(rec.dir, "screen.txt"), []byte(screen), 0o644))
		t.Logf("scenario=%s seconds_to_cause=%s seconds_to_reason=%s recording=%s\n%s",
			f.Name, seconds(o.timeToCause), seconds(o.timeToReason), rec.dir, screen)
		if _, changes, _ := strings.Cut(screen, "\nChanged "); !strings.Contains(changes, f.Changed) {
			t.Errorf("the screen with the reason does not show the change of %s", f.Changed)
		}
		c.expectSameCause(t, f)
	})
	if o.timeToCause == 0 {
		t.Errorf("not all agents have named the cause first: want %s on node %q", f.ID, f.Node)
	}
	if o.timeToReason == 0 {
		t.Errorf("the screen does not show the reason: want %s", f.Screen)
	}
	if len(o.otherCauses) > 0 {
		t.Errorf("false causes: %q", o.otherCauses)
	}
	return []string{seconds(o.timeToCause), seconds(o.timeToReason), "`" + cmp.Or(o.reason, "–") + "`"}
}

// observe waits until the agents show the cause, the reason and no other cause.
func (c *cluster) observe(t *testing.T, rec *recording) observation {
	f := rec.fault
	var o observation
	began := time.Now()
	for ; time.Since(began) < *patience; time.Sleep(time.Second) {
		allAgree := true
		for node := range c.clients {
			allAgree = allAgree && f.isFirstOf(rec.latestCauses(node))
		}
		if o.timeToCause == 0 && allAgree {
			o.timeToCause = time.Since(began)
		}
		causes := rec.latestCauses(c.observer)
		if o.timeToReason == 0 && len(causes) > 0 {
			unwrapped := strings.Join(strings.Fields(c.readScreen(t)), " ")
			o.reason = regexp.MustCompile(f.Screen).FindString(unwrapped)
			if o.reason != "" {
				o.timeToReason = time.Since(began)
			}
		}
		o.otherCauses = nil
		for _, cause := range slices.DeleteFunc(causes, f.isExpected) {
			o.otherCauses = append(o.otherCauses, cause.ID)
		}
		if o.timeToCause > 0 && o.timeToReason > 0 && len(o.otherCauses) == 0 {
			break
		}
	}
	return o
}

func (f fault) isFirstOf(causes []diagnosis.Cause) bool {
	return len(causes) > 0 && f.isExpected(causes[0])
}

// expectSameCause fails the test if the first cause changes while slower checks notice the fault.
func (c *cluster) expectSameCause(t *testing.T, f fault) {
	for began := time.Now(); time.Since(began) < f.Stays; time.Sleep(time.Second) {
		_, status, err := c.queryAnswer(t.Context(), c.observer)
		try.Must(t, err)
		if !f.isFirstOf(status.Causes) {
			t.Errorf("the cause has changed:\n%s", c.readScreen(t))
			return
		}
	}
}

// readScreen returns what grapevine status shows in a small terminal of the observer.
func (c *cluster) readScreen(t *testing.T) string {
	const status = "script --quiet --command 'stty cols 80 rows 24; TERM=xterm NO_COLOR=1 grapevine status' /dev/null"
	screen, err := c.Node(c.observer).Type(t.Context(), status)
	try.Must(t, err)
	return strings.ReplaceAll(screen, "\r", "")
}
