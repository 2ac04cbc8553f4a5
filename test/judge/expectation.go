package judge

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/agent/advice"
	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// Words that an expectation has instead of a regular expression.
const (
	None       = "none"
	OnlyReason = "reason"
)

// Expectation is what is true of a fault. A cause, error, change or difference that it does not declare is wrong. All
// texts except Node are regular expressions.
type Expectation struct {
	Cause string // the ID of the first cause, or none
	// Node is the only node that reports the cause, or the one that its text names. It may be empty.
	Node string
	// Says is in the text or the details of the cause. It is needed if an earlier effect of the fault has the same ID.
	Says     string
	Critical bool // a warning is not enough
	// Intermittent is for a program that works between its exits. An answer without any cause is true then.
	Intermittent bool
	// CutsOff is for a fault that cuts Node off from the mesh. It misses the others one by one, and names them until it
	// knows of the partition. These answers are not judged.
	CutsOff bool   `yaml:"cutsOff"`
	Warning string // the ID of another cause that is true, as long as it is only a warning

	// Reason is in the text, the details or the evidence of the cause, and on a terminal of 80 columns and 24 rows. There
	// its spaces are ignored, because lines also break within paths.
	Reason string
	// Errors matches each line of a log that may be shown. It may be none, or reason for only those that have the reason.
	Errors string
	// Changes have to be shown. These and MayChange also match the differences between nodes that may be shown.
	Changes   []string
	MayChange string `yaml:"mayChange"`
	Never     string // words that are not true of the fault, and that the cause must not have

	Step Step
}

// Step is what step 1 has to do as soon as the reason and the changes are shown.
type Step struct {
	Does []fault.Action // one of these
	Has  string         // in its text followed by its command, in upper or lower case
}

// Validate returns an error if a declaration is missing, or is no useful regular expression.
func (e Expectation) Validate() error {
	var errs []error
	required := map[string]string{"cause": e.Cause}
	if e.HasCause() {
		required = map[string]string{"reason": e.Reason, "errors": e.Errors, "the text of step": e.Step.Has}
		actions := []fault.Action{fault.Undo, fault.Fix, fault.Start, fault.Restart, fault.Look, fault.Wait}
		isUnknown := func(action fault.Action) bool { return !slices.Contains(actions, action) }
		if len(e.Step.Does) == 0 || slices.ContainsFunc(e.Step.Does, isUnknown) {
			errs = append(errs, fmt.Errorf("step has to do some of %q", actions))
		}
	}
	for name, value := range required {
		if value == "" {
			errs = append(errs, fmt.Errorf("%s is missing", name))
		}
	}
	patterns := []string{e.Cause, e.Says, e.Warning, e.Reason, withoutSpaces(e.Reason), e.Errors, e.MayChange, e.Never, e.Step.Has}
	for _, pattern := range slices.Concat(patterns, e.Changes) {
		if _, err := regexp.Compile(pattern); err != nil {
			errs = append(errs, err)
		} else if matches(pattern, "") {
			errs = append(errs, fmt.Errorf("%s matches everything", pattern))
		}
	}
	return errors.Join(errs...)
}

// HasCause is false for what the agents must not take for a fault.
func (e Expectation) HasCause() bool { return e.Cause != "" && e.Cause != None }

// isCause reports whether a cause names the fault.
func (e Expectation) isCause(cause diagnosis.Cause) bool {
	isPlaced := slices.Equal(cause.Nodes, []string{e.Node}) || strings.Contains(cause.Text, e.Node)
	isInForm := e.Says == "" || matches(e.Says, wordsOf(cause))
	return matches(e.Cause, cause.ID) && isPlaced && isInForm
}

// IsFirstOf reports whether the first of the causes names the fault.
func (e Expectation) IsFirstOf(causes []diagnosis.Cause) bool {
	return len(causes) > 0 && e.isCause(causes[0])
}

// isBeingCutOff reports whether an answer is of a node that is cut off, and does not know that yet.
func (e Expectation) isBeingCutOff(s *diagnosis.Status) bool {
	isSilentNode := func(cause diagnosis.Cause) bool { return cause.ID == string(fault.Silent) }
	return e.CutsOff && s.Node == e.Node && slices.ContainsFunc(s.Causes, isSilentNode)
}

// Allows reports whether a cause is true during the fault.
func (e Expectation) Allows(cause diagnosis.Cause) bool {
	isTrueWarning := cause.Severity == health.Warning && matches(e.Warning, cause.ID)
	return isTrueWarning || e.isCause(cause)
}

// allowsLine reports whether a line of evidence has to do with the fault.
func (e Expectation) allowsLine(line diagnosis.Evidence) bool {
	switch {
	case line.Label != diagnosis.LabelError:
		isInLine := func(pattern string) bool { return matches(pattern, line.Text) }
		return slices.ContainsFunc(e.Changes, isInLine) || isInLine(e.MayChange)
	case line.Source == "": // it quotes no log, and only says where further errors are
		return e.Errors != None
	case e.Errors == OnlyReason:
		return matches(e.Reason, line.Text)
	}
	return matches(e.Errors, line.Text)
}

// FindReason returns the words with which a cause gives the reason, or nothing.
func (e Expectation) FindReason(cause diagnosis.Cause) string {
	return regexp.MustCompile(e.Reason).FindString(diagnosis.WithEvidence(wordsOf(cause), cause.Evidence()))
}

// missingChanges returns those of Changes that a cause does not show.
func (e Expectation) missingChanges(cause diagnosis.Cause) []string {
	return slices.DeleteFunc(slices.Clone(e.Changes), func(pattern string) bool {
		return slices.ContainsFunc(cause.Evidence(), func(line diagnosis.Evidence) bool {
			return line.Label == diagnosis.LabelChanged && matches(pattern, line.Text)
		})
	})
}

// isExplained reports whether a cause shows all that it has to.
func (e Expectation) isExplained(cause diagnosis.Cause) bool {
	return e.FindReason(cause) != "" && len(e.missingChanges(cause)) == 0
}

// isOnScreen reports whether a terminal shows the reason.
func (e Expectation) isOnScreen(screen string) bool {
	return matches(withoutSpaces(e.Reason), withoutSpaces(screen))
}

// IsFirstOf reports whether the first of the steps is right.
func (s Step) IsFirstOf(steps []advice.Step) bool {
	return len(steps) > 0 && slices.Contains(s.Does, steps[0].Action) && matches("(?i)"+s.Has, steps[0].Text+" "+steps[0].Command)
}

func wordsOf(cause diagnosis.Cause) string { return cause.Text + ": " + cause.Details }

func withoutSpaces(text string) string { return strings.Join(strings.Fields(text), "") }

// matches reports whether a regular expression matches a text. One that is empty or none matches nothing.
func matches(pattern, text string) bool {
	return pattern != "" && pattern != None && regexp.MustCompile(pattern).MatchString(text)
}
