package faults

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/test/try"
)

// minStay is how long the answers are still judged after they have shown all that is expected. A wrong line may come last.
const minStay = 3 * time.Second

// observation is what the agents have said about a fault, since the end of its injection. A time of 0 means never.
type observation struct {
	timeToCause  time.Duration // until all agents have named it first
	timeToReason time.Duration
	reason       string // the words of the observer
}

// lookForReason holds a fault until its cause and reason are shown. It returns the measurements for the documentation.
func (c *cluster) lookForReason(t *testing.T, f fault) []string {
	var o observation
	rec := c.record(t, f, func(rec *recording) { o = rec.observe(len(c.clients)) })
	t.Logf("scenario=%s seconds_to_cause=%s seconds_to_reason=%s recording=%s", f.Name, seconds(o.timeToCause), seconds(o.timeToReason), rec.dir)
	if o.timeToCause == 0 {
		t.Errorf("only %q have named the cause first", rec.judged().NamedBy())
	}
	return []string{seconds(o.timeToCause), seconds(o.timeToReason), "`" + strings.ReplaceAll(cmp.Or(o.reason, "–"), "`", "'") + "`"}
}

// observe waits until so many agents have named the cause, and the observer has shown the reason and the changes.
func (rec *recording) observe(agents int) observation {
	expect := rec.fault.Expect
	var o observation
	began := time.Now()
	for isComplete := false; !isComplete && time.Since(began) < *patience; time.Sleep(time.Second) {
		j := rec.judged()
		if o.timeToCause == 0 && len(j.NamedBy()) >= agents {
			o.timeToCause = time.Since(began)
		}
		if o.reason == "" && j.Latest() != nil {
			o.reason = expect.FindReason(*j.Latest())
		}
		if o.timeToReason == 0 && o.reason != "" {
			o.timeToReason = time.Since(began)
		}
		isComplete = o.timeToCause > 0 && j.Explained() != nil
	}
	time.Sleep(max(minStay, rec.fault.Stays))
	return o
}

// saveScreen reads the terminal of the observer, and adds it to the recording.
func (c *cluster) saveScreen(t *testing.T, rec *recording) string {
	screen := c.readScreen(t)
	t.Logf("on the terminal of %s:\n%s", c.observer, screen)
	try.Must(t, os.WriteFile(filepath.Join(rec.dir, screenFile), []byte(screen), 0o644))
	return screen
}

// readScreen returns what grapevine status shows in a small terminal of the observer.
func (c *cluster) readScreen(t *testing.T) string {
	const status = "script --quiet --command 'stty cols 80 rows 24; TERM=xterm NO_COLOR=1 grapevine status' /dev/null"
	screen, err := c.Node(c.observer).Type(t.Context(), status)
	try.Must(t, err)
	return strings.ReplaceAll(screen, "\r", "")
}
