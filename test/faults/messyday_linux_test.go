package faults

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// messyDay is what happens in a cluster that is not harmed by it. It is in testdata/messyday.yaml.
type messyDay struct {
	Prepare script
	Begin   script    // what is wrong for the whole day
	Tasks   []dayTask // after the last one the nodes are as before the first
	Verify  script    // fails if something that Begin should bring about has not happened
	End     script    // undoes Begin
}

type dayTask struct {
	Name string
	Do   script
}

func readMessyDay(t *testing.T) messyDay {
	var day messyDay
	try.Must(t, readTestdata("messyday", &day))
	return day
}

// conditionsLikeMessages lets the agents set a node condition as early as they send a critical message.
const conditionsLikeMessages = "--set=nodeConditions=true --set='args={--kubernetes.node-conditions-after=30s}'"

// dayOptions let kubectl use the API server of its node. The balancer ends connections when the processors are busy.
const dayOptions = `set -e; kubectl() { command kubectl --server=https://$HOSTNAME:6443 "$@"; }; `

// testMessyDay fails for each critical message and each false node condition that no explanation declares as true.
// Warnings, and causes that end before they are sent, may appear.
func (c *cluster) testMessyDay(t *testing.T, day messyDay) {
	c.awaitRecovery(t)
	c.startRegistry(t)
	webhook := c.startWebhook(t)
	try.Must(t, day.Prepare.run(t.Context(), c, dayOptions))
	c.enableConditions(t, conditionsLikeMessages, "--set='webhooks={"+webhookURL+"}'")
	inbox := c.startAlerting(t, c.first)

	known := &explanations{}
	live := func(ctx context.Context, c *cluster, _ string) error {
		return c.liveMessyDay(ctx, day, *routineDuration)
	}
	f := fault{
		Name:     "messy-day",
		Injected: "a messy day, for at least " + text.Duration(*routineDuration),
		Inject:   script{explainBusyTimes(known, live)},
		Heal:     day.End,
	}
	stopWatching := c.watchConditions(t.Context())
	rec := c.record(t, f, func(*recording) { t.Logf("at the end of the day:\n%s", c.readScreen(t)) })
	conditions := stopWatching()

	// This proves that a message would have arrived.
	try.Must(t, c.do(t.Context(), typed(c.first, "kubectl -n kube-system exec daemonset/grapevine -- /grapevine test-message")))
	if len(webhook.Received("grapevine")) == 0 {
		t.Error("the webhook has not received the test message")
	}
	messages := criticalMessages(slices.Concat(webhook.Received("grapevine"), inbox.Received("pager")))
	for _, alarm := range slices.Concat(messages, conditions) {
		after := seconds(alarm.time.Sub(rec.began))
		if reasons := known.find(alarm.problem, alarm.time); len(reasons) > 0 {
			t.Logf("true after %s s, since %s: %s", after, reasons[0], alarm.problem)
			continue
		}
		t.Errorf("false alarm after %s s: %s", after, alarm.problem)
	}
	t.Logf("scenario=%s seconds=%s causes=%q recording=%s", f.Name, seconds(rec.healed), rec.falseCauseIDs(), rec.dir)
}

// liveMessyDay does all tasks once, and repeats them as often as they fit into the duration.
func (c *cluster) liveMessyDay(ctx context.Context, day messyDay, duration time.Duration) error {
	end := time.Now().Add(duration)
	if err := day.Begin.run(ctx, c, dayOptions); err != nil {
		return err
	}
	for fits := true; fits; {
		began := time.Now()
		for _, next := range day.Tasks {
			c.test.Logf("%s: %s", time.Now().Format(time.TimeOnly), next.Name)
			if err := next.Do.run(ctx, c, dayOptions); err != nil {
				return fmt.Errorf("%s: %w", next.Name, err)
			}
		}
		fits = time.Since(began) < time.Until(end)
	}
	time.Sleep(time.Until(end))
	return day.Verify.run(ctx, c, dayOptions)
}

// falseCauseIDs returns all that any agent has named, however briefly.
func (rec *recording) falseCauseIDs() string {
	var ids []string
	for _, samples := range rec.samples {
		for _, s := range samples {
			ids = append(ids, s.falseCauses...)
		}
	}
	slices.Sort(ids)
	return strings.Join(slices.Compact(ids), ", ")
}

// Without this test, only a run in a cluster would show a mistake in the file.
func TestMessyDayIsComplete(t *testing.T) {
	day := readMessyDay(t)
	for _, task := range day.Tasks {
		if task.Name == "" || len(task.Do) == 0 {
			t.Errorf("a field is missing: %+v", task)
		}
	}
}
