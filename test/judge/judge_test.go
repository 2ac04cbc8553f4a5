package judge

import (
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/advice"
	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

var wrongType = Expectation{
	Cause: "^kubelet$", Node: "node-1", Critical: true, Warning: "^dns$",
	Reason: "cannot unmarshal string", Errors: OnlyReason, Changes: []string{`config\.yaml`}, MayChange: "rebooted", Never: "hangs",
	Step: Step{Does: []fault.Action{fault.Undo}, Has: "kubelet"},
}

const rightScreen = "Error: json: cannot\n  unmarshal string into maxPods"

func logLine(text string) diagnosis.LastError {
	return diagnosis.LastError{LogLine: health.LogLine{Source: "kubelet.service", Text: text}, Node: "node-1"}
}

func changeOn(node, name, what string) diagnosis.ChangeHint {
	return diagnosis.ChangeHint{Change: change.Change{Key: change.Key{Kind: change.KubeletFile, Name: name}, What: what}, Nodes: []string{node}}
}

// rightAnswer is that of the observer node-2 for wrongType.
func rightAnswer() *diagnosis.Status {
	return &diagnosis.Status{Node: "node-2", Causes: []diagnosis.Cause{{
		Group: diagnosis.Group{
			ID: "kubelet", Text: "kubelet does not answer", Nodes: []string{"node-1"},
			Log:   new(logLine("json: cannot unmarshal string into maxPods")),
			Hints: diagnosis.Hints{Changes: []diagnosis.ChangeHint{changeOn("node-1", "/var/lib/kubelet/config.yaml", "edited")}},
		},
		Severity: health.Critical,
		Next:     []advice.Step{{Action: fault.Undo, Text: "On node-1: Undo that change.", Command: "systemctl restart kubelet"}},
	}}}
}

// The answer of a case stands between two right ones, unless it is the first or the only one.
func TestJudge(t *testing.T) {
	type answer = *diagnosis.Status
	addCause := func(id string, severity health.Status) func(answer) {
		return func(s answer) {
			s.Causes = append(s.Causes, diagnosis.Cause{Group: diagnosis.Group{ID: id}, Severity: severity})
		}
	}
	addChange := func(hint diagnosis.ChangeHint) func(answer) {
		return func(s answer) { s.Causes[0].Hints.Changes = append(s.Causes[0].Hints.Changes, hint) }
	}
	addError := func(s answer) { s.Causes[0].OtherLogs = []diagnosis.LastError{logLine("devmapper not configured")} }
	restart := func(s answer) { s.Causes[0].Next[0].Action = fault.Restart }
	for name, test := range map[string]struct {
		edit    func(answer)
		isFirst bool
		isOnly  bool
		screen  string
		want    string // the beginning of the only complaint; empty: there is none
	}{
		"a right answer":        {edit: func(answer) {}},
		"an extra cause":        {edit: addCause("etcd", health.Critical), want: "another cause"},
		"a true warning":        {edit: addCause("dns", health.Warning)},
		"it becomes critical":   {edit: addCause("dns", health.Critical), want: "another cause"},
		"a cause from before":   {edit: addCause("clock", health.Critical)},
		"an extra change":       {edit: addChange(changeOn("node-1", "/etc/default/kubelet", "new file")), want: "an unrelated line"},
		"a possible change":     {edit: addChange(changeOn("node-1", "machine", "rebooted"))},
		"the file of node-3":    {edit: addChange(changeOn("node-3", "/var/lib/kubelet/config.yaml", "edited")), want: "a change on another node"},
		"an extra error":        {edit: addError, want: "an unrelated line"},
		"the same on cp-1":      {edit: func(s answer) { s.Node = "cp-1"; addError(s) }, want: "an unrelated line"},
		"an extra difference":   {edit: func(s answer) { s.Causes[0].Hints.Differences = make([]diagnosis.DifferenceHint, 1) }, want: "an unrelated line"},
		"below another problem": {edit: func(s answer) { s.Unexplained = []diagnosis.Group{{ID: "pods", Log: new(logLine("EOF"))}} }, want: "an unrelated line"},
		"it is recovering":      {edit: func(s answer) { s.Unexplained = []diagnosis.Group{{Followed: "etcd", Log: new(logLine("EOF"))}} }},
		"wrong words":           {edit: func(s answer) { s.Causes[0].Details = "it hangs" }, want: "wrong words"},
		"only a warning":        {edit: func(s answer) { s.Causes[0].Severity = health.Warning }, want: "the cause is not critical"},
		"step 1 restarts":       {edit: restart, want: "a wrong step 1"},
		"step 1 is for etcd":    {edit: func(s answer) { s.Causes[0].Next[0].Command = "etcdctl" }, want: "a wrong step 1"},
		"there is no step":      {edit: func(s answer) { s.Causes[0].Next = nil }, want: "a wrong step 1"},
		"the cause vanishes":    {edit: func(s answer) { s.Causes = nil }, want: "the cause is no longer the first"},
		"an effect at first":    {edit: func(s answer) { s.Causes[0].ID = "lease"; addError(s) }, isFirst: true},
		"the log is not read":   {edit: func(s answer) { s.Causes[0].Log = nil; restart(s) }, isFirst: true},
		"another node":          {edit: func(s answer) { s.Causes[0].Nodes = []string{"node-3"} }, isOnly: true, want: "the cause was never the first"},
		"no reason":             {edit: func(s answer) { s.Causes[0].Log = nil }, isOnly: true, want: "the reason is missing"},
		"no change":             {edit: func(s answer) { s.Causes[0].Hints.Changes = nil }, isOnly: true, want: "a change is missing"},
		"a short terminal":      {edit: func(answer) {}, screen: "CAUSE: kubelet does not answer", want: "the terminal does not show"},
	} {
		t.Run(name, func(t *testing.T) {
			edited := rightAnswer()
			test.edit(edited)
			answers := []answer{rightAnswer(), edited, rightAnswer()}
			switch {
			case test.isFirst:
				answers = answers[1:]
			case test.isOnly:
				answers = answers[1:2]
			}
			if test.screen == "" {
				test.screen = rightScreen
			}
			j := New(wrongType, "node-2", []string{"clock"})
			for _, answer := range answers {
				j.Add(answer)
			}
			got := j.Verdict(test.screen)
			isRight := len(got) == 0
			if test.want != "" {
				isRight = len(got) == 1 && strings.HasPrefix(got[0], test.want)
			}
			if !isRight {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestIntermittentCause(t *testing.T) {
	expect := wrongType
	expect.Intermittent = true
	j := New(expect, "node-2", nil)
	j.Add(rightAnswer())
	j.Add(&diagnosis.Status{Node: "node-2"})
	if got := j.Verdict(rightScreen); len(got) > 0 {
		t.Errorf("without a cause: %q", got)
	}
	other := rightAnswer()
	other.Causes[0].ID = "etcd"
	if j.Add(other); len(j.Verdict(rightScreen)) == 0 {
		t.Error("another cause is accepted")
	}
}

func TestOnlyTheNodeThatIsCutOffMayMissOthers(t *testing.T) {
	expect := wrongType
	expect.CutsOff = true
	for node, want := range map[string]int{"node-1": 0, "node-2": 1} {
		j := New(expect, "node-2", nil)
		j.Add(rightAnswer())
		s := rightAnswer()
		s.Node = node
		s.Causes = append(s.Causes, diagnosis.Cause{Group: diagnosis.Group{ID: "silent"}})
		j.Add(s)
		if got := j.Verdict(rightScreen); len(got) != want {
			t.Errorf("on %s: got %q, want %d complaints", node, got, want)
		}
	}
}

// Another problem with the same ID does not name a fault whose cause has to say something.
func TestCauseSays(t *testing.T) {
	fullDatabase := Expectation{Cause: "^etcd$", Says: "of its database quota"}
	for text, want := range map[string]bool{
		"etcd uses 100 % of its database quota": true,
		"etcd took 1.2 s to read a key":         false,
	} {
		if got := fullDatabase.isCause(diagnosis.Cause{Group: diagnosis.Group{ID: "etcd", Text: text}}); got != want {
			t.Errorf("%q names the fault: got %t, want %t", text, got, want)
		}
	}
}

func TestIncompleteExpectations(t *testing.T) {
	if err := wrongType.Validate(); err != nil {
		t.Error(err)
	}
	for name, edit := range map[string]func(*Expectation){
		"no cause":          func(e *Expectation) { e.Cause = "" },
		"no reason":         func(e *Expectation) { e.Reason = "" },
		"no errors":         func(e *Expectation) { e.Errors = "" },
		"any error":         func(e *Expectation) { e.Errors = "refused|" },
		"no action":         func(e *Expectation) { e.Step.Does = nil },
		"an unknown action": func(e *Expectation) { e.Step.Does = []fault.Action{"reboot"} },
		"no text of step 1": func(e *Expectation) { e.Step.Has = "" },
		"a wrong pattern":   func(e *Expectation) { e.Changes = []string{"("} },
	} {
		e := wrongType
		edit(&e)
		if e.Validate() == nil {
			t.Errorf("%s: it is accepted", name)
		}
	}
}

// An error is wrong for a fault that has none, even if it has the words of the reason.
func TestFaultWithoutErrors(t *testing.T) {
	j := New(wrongType, "node-2", nil)
	j.expect.Errors = None
	j.Add(rightAnswer())
	if got := j.Verdict(rightScreen); len(got) != 1 || !strings.HasPrefix(got[0], "an unrelated line") {
		t.Errorf("got %q, want an unrelated line", got)
	}
}
