package check_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/advice"
	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// A check as the guide of version 0.3.0 has people write it, with the options that the guide names. It has to compile
// and to work in all later versions, so this code stays as it is.
const (
	overload fault.Name = "overload"
	runaway  fault.Form = "runaway"
)

var overloadKind = &fault.Kind{
	Name:  overload,
	Title: "The node is overloaded",
	Area:  fault.NodeArea,
	Level: fault.Ground,
	Uses:  []fault.Use{{Fault: fault.Disk}},
	Logs:  []fault.Log{{Unit: "chronyd"}},
	Steps: []fault.Step{
		{On: fault.FaultyNode, Text: "See what uses the CPUs", Command: "top -b -n 1 | head -20"},
		{Text: "Move pods away from {node}, or limit their CPU"},
	},
	Forms: map[fault.Form]fault.Variant{
		runaway: {Steps: []fault.Step{
			{On: fault.FaultyNode, Text: "Stop the service", Command: "systemctl stop UNIT"},
			{On: fault.FaultyNode, Text: "Restart the kubelet", Command: "{restart kubelet}"},
		}},
	},
	Conditions: []fault.ConditionRule{{Condition: fault.KernelReady}},
}

var (
	overloadMetrics = check.MetricsOf("overload")
	overloadPerCPU  = overloadMetrics.Gauge("per_cpu", "Load average of the last 5 minutes, divided by the number of CPUs.").Share()
)

var overloadCheck = check.Check{
	Name:     "overload",
	Measures: "load average of the node",
	Why:      "On an overloaded node everything answers late, and other nodes may take it for dead.",
	Subject:  "`load`, or the service `backup`",
	Faults:   []*check.Fault{overloadKind},
	Metrics:  overloadMetrics,
	Settings: func() check.Settings {
		return &overloadSettings{Timing: check.Every(30*time.Second, 5*time.Second), PerCPU: check.Count{Warning: 2, Critical: 10}}
	},
}

type overloadSettings struct {
	check.Timing `yaml:",inline"`
	PerCPU       check.Count `yaml:"per_cpu"` // load average for each CPU; above 1, tasks wait

	// The other kinds of thresholds.
	Idle     check.Minimum   `yaml:"idle"`
	Usage    check.Ratio     `yaml:"usage"`
	Delay    check.Latency   `yaml:"delay"`
	Lifetime check.Remaining `yaml:"lifetime"`
}

// Start returns the function that runs the check.
func (s *overloadSettings) Start(env *check.Env) (check.Run, error) {
	return func(_ context.Context, r *check.Report) error {
		content, err := os.ReadFile(filepath.Join(env.Files.Proc, "loadavg"))
		if err != nil {
			return err
		}
		var last1, last5 float64
		if _, err := fmt.Sscan(string(content), &last1, &last5); err != nil {
			return fmt.Errorf("reading the load average: %w", err)
		}
		load := last5 / float64(runtime.NumCPU())
		overloadPerCPU.Set(r, load)
		r.About("load", "node "+env.Node).Limit(load, s.PerCPU, "has a load of %s for each CPU").Breaks()

		r.About("backup", "service backup").Limit(1, check.Ratio{Warning: 0.8, Critical: 0.9}, "uses %s of the CPUs: it may hang").
			Is(runaway).Breaks(fault.Etcd).HarmSince(time.Unix(1e9, 0)).ExhaustedFrom(0.99).Fills(fault.UnitBlank, "backup")
		r.Fact("scheduler", "", "eevdf")
		return nil
	}, nil
}

func TestCheckOfVersion030(t *testing.T) {
	env := checktest.Node(t, map[string]string{"/proc/loadavg": fmt.Sprintf("1 %d 1 1/100 1", 3*runtime.NumCPU())})
	got := checktest.Start(t, overloadCheck.Settings(), env).Run(t)
	load := got.Expect("load", health.Warning, "node test has a load of 3 for each CPU")
	got.Has(3, "overload_per_cpu")
	expectSteps(t, load,
		advice.Step{Text: "On n1: See what uses the CPUs.", Command: "top -b -n 1 | head -20"},
		advice.Step{Text: "Move pods away from n1, or limit their CPU."})

	backup := got.Expect("backup", health.Critical, "it may hang")
	hasFields := backup.Exhausted && backup.Harm.Equal(time.Unix(1e9, 0)) && slices.Equal(backup.Breaks, []fault.Name{fault.Etcd})
	if !hasFields || backup.Summary != "service backup uses 100 % of the CPUs" {
		t.Errorf("the verdict is %+v", backup.Result)
	}
	expectSteps(t, backup,
		advice.Step{Text: "On n1: Stop the service.", Command: "systemctl stop backup"},
		advice.Step{Text: "On n1: Restart the kubelet. Pods keep running.", Command: "systemctl restart kubelet"})

	if !slices.Contains(got.Facts, health.Fact{Name: "scheduler", Value: "eevdf"}) {
		t.Errorf("the facts are %+v", got.Facts)
	}
}

func expectSteps(t *testing.T, v check.Verdict, want ...advice.Step) {
	t.Helper()
	cause := &advice.Cause{Fault: overloadCheck.Kinds()[0], Form: v.Form, Names: v.Names, Node: advice.Node{Name: "n1"}}
	readsAlike := func(a, b advice.Step) bool { return a.Text == b.Text && a.Command == b.Command }
	if got, _ := advice.For(cause); !slices.EqualFunc(got, want, readsAlike) {
		t.Errorf("the steps for %s are %q, want %q", v.Subject, got, want)
	}
}
