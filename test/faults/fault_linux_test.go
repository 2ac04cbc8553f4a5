package faults

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/kubeadm"
)

// fault is something that breaks in a cluster, or a change that must not look like it. Most are in testdata/*.yaml.
// A fault with Screen has a row in the second table of docs/faults.md, and any other with Injected in the first. The
// rest only test the advice: they are ended as soon as they are named, without a recording.
type fault struct {
	Name     string
	Injected string // what is done, for the documentation

	Prepare script        // runs before the recording
	Inject  script        // if it is empty, the cluster is only watched, and no result may change
	Deploys bool          // somebody deploys an application after the injection
	Hold    time.Duration // until a fault of the first table is ended; 0: 50 s
	Heal    script        // if it is empty, an operator ends a fault that has Cause or ID, and others end by themselves

	// Notifies means that a fault of the first table has to send a critical notification, and to be the first cause at
	// its end. Others with Cause may send one.
	Notifies bool

	// Cause has regular expressions of NODE|CHECK|SUBJECT. One of them matches the problems that name the fault. Without
	// these and ID, the agents must not name a cause.
	Cause []string
	// Reason is a part of the reason of those problems. It is needed if their subjects may have other problems, too.
	Reason string
	// Warning is a regular expression for the ID of another cause that is true, as long as it is only a warning.
	Warning string
	// ID is a regular expression for the ID of the first cause. An operator waits for this cause, and afterwards nothing
	// may be critical or unknown.
	ID string
	// Node is the only node that reports this cause, or the one that its text names. It may be empty.
	Node string
	// Details is a part of the details of this cause. It is needed if an earlier effect of the fault has the same ID.
	Details string
	// LastError is a part of the log line of this cause. The operator waits for it, because the steps depend on it.
	LastError string `yaml:"lastError"`

	Screen  string        // a regular expression. The fault lasts until it matches what grapevine status shows
	Changed string        // a file that the same screen has to name as changed
	Stays   time.Duration // how long the cause then has to remain the first

	// Operator does what the status advises. Its fields words, failures, skips and conditions are among those of the fault.
	Operator kubeadm.Operator `yaml:",inline"`
	// After is what the operator does by hand after a step, by a part of the text of that step.
	After map[string]script

	// explanations is for work that stops something for a moment. Findings that it does not explain are false.
	explanations *explanations
	// setUp replaces the agents or the cluster, before Prepare. It may be nil.
	setUp func(*testing.T)
	// replacesCluster means that setUp switches off the cluster and starts another one.
	replacesCluster bool
}

func (f fault) onlyTestsAdvice() bool { return f.Injected == "" }

func (f fault) hasOperator() bool {
	isNamed := len(f.Cause) > 0 || f.ID != ""
	return isNamed && len(f.Heal) == 0
}

// isNamedBy reports whether one of the problems of a group names the fault.
func (f fault) isNamedBy(group diagnosis.Group) bool {
	return slices.ContainsFunc(group.Problems(), func(p diagnosis.Problem) bool {
		return matchesAny(f.Cause, p.Node+"|"+p.Check+"|"+p.Subject) && strings.Contains(p.Reason, f.Reason)
	})
}

// allows reports whether a cause is true during the fault.
func (f fault) allows(cause diagnosis.Cause) bool {
	isTrueWarning := f.Warning != "" && cause.Severity == health.Warning && matchesAny([]string{f.Warning}, cause.ID)
	return isTrueWarning || f.isNamedBy(cause.Group)
}

// isExpected reports whether a cause has the ID, the node, the details and the last error of the fault.
func (f fault) isExpected(cause diagnosis.Cause) bool {
	lastError := ""
	if cause.Log != nil {
		lastError = cause.Log.Text
	}
	isPlaced := slices.Equal(cause.Nodes, []string{f.Node}) || strings.Contains(cause.Text, f.Node)
	isExplained := strings.Contains(cause.Details, f.Details) && strings.Contains(lastError, f.LastError)
	return matchesAny([]string{f.ID}, cause.ID) && isPlaced && isExplained
}

// faultFiles are those for the cluster with three control plane nodes, in the order of the documentation.
var faultFiles = []string{"etcd", "controlplane", "nodes", "network", "machines", "agents"}

// readFaults reads testdata/NAME.yaml for each name.
func readFaults(names ...string) ([]fault, error) {
	var all []fault
	for _, name := range names {
		var faults []fault
		if err := readTestdata(name, &faults); err != nil {
			return nil, err
		}
		for _, f := range faults {
			if f.Deploys {
				f.Inject = append(f.Inject, typed("cp-1", "deploy_application"))
				f.Heal = append(f.Heal, typed("cp-1", "delete_application"))
			}
			all = append(all, f)
		}
	}
	return all, nil
}

// readTestdata reads testdata/NAME.yaml.
func readTestdata[T any](name string, content *T) error {
	path := "testdata/" + name + ".yaml"
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	if err := decoder.Decode(content); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}
