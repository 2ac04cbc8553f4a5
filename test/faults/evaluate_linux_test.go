package faults

import (
	"slices"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestEvaluate(t *testing.T) {
	const healed = 50 * time.Second
	noFault := fault{}
	withCause := fault{Cause: []string{"disk"}, Inject: script{typed("cp-1", "true")}}
	// answers returns one sample for each second of a fault.
	answers := func(answer func(second int) sample) []sample {
		var samples []sample
		for second := range 51 {
			s := answer(second)
			s.time = time.Duration(second) * time.Second
			samples = append(samples, s)
		}
		return samples
	}
	namesAfter := func(seconds int) []sample {
		return answers(func(second int) sample { return sample{namesFault: second >= seconds} })
	}
	for name, test := range map[string]struct {
		fault       fault
		samples     map[string][]sample
		timeToCause time.Duration
		falseCauses []string
		losesCause  bool
	}{
		"the slowest agent counts": {
			fault:       withCause,
			samples:     map[string][]sample{"a": namesAfter(7), "b": namesAfter(9)},
			timeToCause: 9 * time.Second,
		},
		"one agent never names the cause": {
			fault:   withCause,
			samples: map[string][]sample{"a": namesAfter(7), "b": namesAfter(60)},
		},
		"an agent that stops answering does not count": {
			fault:       withCause,
			samples:     map[string][]sample{"a": namesAfter(7), "b": namesAfter(60)[:30]},
			timeToCause: 7 * time.Second,
		},
		"an agent answers late": {
			fault:       withCause,
			samples:     map[string][]sample{"a": slices.Delete(namesAfter(7), 5, 20)},
			timeToCause: 5 * time.Second,
		},
		"the cause ends before the fault": {
			fault:       withCause,
			samples:     map[string][]sample{"a": answers(func(second int) sample { return sample{namesFault: second >= 7 && second < 30} })},
			timeToCause: 7 * time.Second,
			losesCause:  true,
		},
		"a false cause": {
			fault: withCause,
			samples: map[string][]sample{"a": answers(func(second int) sample {
				return sample{namesFault: second >= 10, falseCauses: []string{"etcd"}}
			})},
			timeToCause: 10 * time.Second,
			falseCauses: []string{"etcd"},
		},
		"a false cause for a moment": {
			fault: withCause,
			samples: map[string][]sample{"a": answers(func(second int) sample {
				if second < 5 {
					return sample{falseCauses: []string{"etcd"}}
				}
				return sample{namesFault: true}
			})},
			timeToCause: 5 * time.Second,
		},
		"a result changes in a healthy cluster": {
			fault: noFault,
			samples: map[string][]sample{"a": answers(func(second int) sample {
				if second == 20 {
					return sample{problems: []string{"a|dns|x warning: slow"}}
				}
				return sample{}
			})},
			falseCauses: []string{"a|dns|x warning"},
		},
		"a reason changes in a healthy cluster": {
			fault: noFault,
			samples: map[string][]sample{"a": answers(func(second int) sample {
				if second < 20 {
					return sample{problems: []string{"a|dns|x warning: 20 ms"}}
				}
				return sample{problems: []string{"a|dns|x warning: 30 ms"}}
			})},
		},
	} {
		t.Run(name, func(t *testing.T) {
			rec := &recording{fault: test.fault, samples: test.samples}
			got := rec.evaluate(t, healed)
			if got.timeToCause != test.timeToCause || !slices.Equal(got.falseCauses, test.falseCauses) || got.losesCause != test.losesCause {
				t.Errorf("got %+v, want %v, %q and %t", got, test.timeToCause, test.falseCauses, test.losesCause)
			}
		})
	}
}

// Another problem of the same subject does not name a fault that has a reason.
func TestReasonOfFault(t *testing.T) {
	fullDatabase := fault{Cause: []string{`\|etcd\|`}, Reason: "of its database quota"}
	for reason, want := range map[string]bool{
		"uses 100 % of its database quota": true,
		"took 1.2 s to read a key":         false,
	} {
		status := &diagnosis.Status{
			Nodes:    []diagnosis.Node{{Node: "cp-1"}},
			Problems: []diagnosis.Problem{{Node: "cp-1", Result: health.Result{Check: "etcd", Subject: "127.0.0.1:2379", Status: health.Critical, Reason: reason}}},
		}
		diagnosis.New(collectors.Faults()).Diagnose(status)
		if got := slices.ContainsFunc(groups(status), fullDatabase.isNamedBy); got != want {
			t.Errorf("%q names the fault: got %t, want %t", reason, got, want)
		}
	}
}

func TestAllowedWarning(t *testing.T) {
	reboot := fault{Warning: "^silent"}
	for name, test := range map[string]struct {
		fault    fault
		id       string
		severity health.Status
		want     bool
	}{
		"the warning":     {fault: reboot, id: "silent", severity: health.Warning, want: true},
		"it is critical":  {fault: reboot, id: "silent", severity: health.Critical},
		"another warning": {fault: reboot, id: "dns", severity: health.Warning},
		"another fault":   {id: "silent", severity: health.Warning},
	} {
		cause := diagnosis.Cause{Group: diagnosis.Group{ID: test.id}, Severity: test.severity}
		if got := test.fault.allows(cause); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

// A finding is true only while the task that explains it is done, and shortly after.
func TestFalseFindings(t *testing.T) {
	began := time.Now()
	restart := task{trueFindings: []string{`^node-2\|kubelet\|`}}
	known := &explanations{all: restart.explain(began, began)}
	for name, test := range map[string]struct {
		node  string
		after time.Duration
		want  []string
	}{
		"the restarted kubelet":       {node: "node-2", after: recovery - time.Second},
		"the same kubelet much later": {node: "node-2", after: recovery, want: []string{"node-2|kubelet|kubelet critical"}},
		"another kubelet":             {node: "node-1", want: []string{"node-1|kubelet|kubelet critical"}},
	} {
		t.Run(name, func(t *testing.T) {
			status := &diagnosis.Status{
				Time:  began.Add(test.after),
				Nodes: []diagnosis.Node{{Node: "node-1"}, {Node: "node-2"}},
				Problems: []diagnosis.Problem{
					{Node: test.node, Result: health.Result{Check: "kubelet", Subject: "kubelet", Status: health.Critical, Reason: "does not respond"}},
				},
			}
			diagnosis.New(collectors.Faults()).Diagnose(status)
			rec := &recording{fault: fault{explanations: known}, began: began}
			rec.addFindings(test.after, status)
			if got := rec.evaluate(t, 0).falseCauses; !slices.Equal(got, test.want) {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}
