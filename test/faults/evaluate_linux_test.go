package faults

import (
	"slices"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/judge"
)

func TestEvaluate(t *testing.T) {
	const healed = 50 * time.Second
	noFault := fault{}
	withCause := fault{Expect: judge.Expectation{Cause: "disk"}, Inject: script{typed("cp-1", "true")}}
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
			if got.timeToCause != test.timeToCause || !slices.Equal(got.falseCauses, test.falseCauses) {
				t.Errorf("got %+v, want %v and %q", got, test.timeToCause, test.falseCauses)
			}
		})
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
