package advice

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// declaredForms returns the constants of the type fault.Form, by the file that has them.
func declaredForms(t *testing.T) map[string][]fault.Form {
	forms := map[string][]fault.Form{}
	names, err := filepath.Glob("../../internal/fault/*.go")
	try.Must(t, err)
	for _, name := range names {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		try.Must(t, err)
		for node := range ast.Preorder(file) {
			constant, isValue := node.(*ast.ValueSpec)
			if !isValue || len(constant.Values) != 1 {
				continue
			}
			typeName, _ := constant.Type.(*ast.Ident)
			if literal, isLiteral := constant.Values[0].(*ast.BasicLit); isLiteral && typeName.String() == "Form" {
				value, err := strconv.Unquote(literal.Value)
				try.Must(t, err)
				forms[filepath.Base(name)] = append(forms[filepath.Base(name)], fault.Form(value))
			}
		}
	}
	return forms
}

var (
	ofServer   = []fault.Form{fault.NotRunning, fault.Hangs, fault.FailsChecks, fault.ReturnsErrors}
	ofLeader   = slices.Concat(ofServer, []fault.Form{fault.WrongServer, fault.NotUpdated})
	ofPodPaths = []fault.Form{fault.Firewall, fault.NoForwarding, fault.SilentToPods}
)

// sharedForms are those that a fault can have besides the ones in its own file.
var sharedForms = map[fault.Name][]fault.Form{
	fault.APIServer:         slices.Concat(ofServer, []fault.Form{fault.ShutsDown, fault.Untrusted, fault.Unreached, fault.Firewall}),
	fault.Scheduler:         ofLeader,
	fault.ControllerManager: ofLeader,
	fault.Kubelet:           ofServer,
	fault.CRI:               ofServer,
	fault.Docker:            slices.Concat(ofServer, []fault.Form{fault.NoContainers, fault.NoSpace}),
	fault.Etcd:              {fault.NotRunning, fault.Hangs, fault.Untrusted},
	fault.LostQuorum:        {fault.NotRunning, fault.Hangs, fault.ReturnsErrors},
	fault.Overlay:           ofPodPaths,
	fault.Service:           slices.Concat(ofPodPaths, []fault.Form{fault.NoRoute}),
	fault.DNS:               slices.Concat(ofPodPaths, []fault.Form{fault.UnreadyPods}),
	fault.Silent:            {fault.NotReady},
	fault.APIAddress:        {fault.TwoHolders, fault.Taken, fault.Flapping},
	fault.LoadBalancer:      {fault.TwoHolders, fault.Taken, fault.Flapping, fault.NoLocalEndpoint, fault.ClosedNodePort, fault.NoAddress, fault.BrokenBalancer},
}

// A form is declared in the file of its fault, or else is in sharedForms.
func TestEachFormHasSteps(t *testing.T) {
	byFile := declaredForms(t)
	hasSteps := map[fault.Form]bool{}
	for _, kind := range append(fault.Inferred(), collectors.Faults()...) {
		own := byFile[strings.ReplaceAll(string(kind.Name), "-", "")+".go"]
		for _, form := range slices.Concat(own, sharedForms[kind.Name]) {
			hasSteps[form] = true
			if !kind.HasStepsFor(form) {
				t.Errorf("%s has no steps for the form %s: add it to Forms, or to StepsFor", kind.Name, form)
			}
		}
	}
	for file, forms := range byFile {
		for _, form := range forms {
			if !hasSteps[form] {
				t.Errorf("%s: add the form %s to sharedForms, for each fault that can have it", file, form)
			}
		}
	}
	if !hasSteps[fault.Left] {
		t.Error("the constants were not found")
	}
}

// withEvidence returns each example as it is, with an error, and with a change.
func withEvidence() (all []Cause) {
	for _, plain := range examples() {
		withError, withChange := plain, plain
		withError.Errors = []Error{{Nodes: []Node{plain.Node}}}
		withChange.Changes = []Change{{change.Change{Key: change.Key{Kind: change.KubeletFile, Name: "/etc/default/kubelet"}}, []Node{plain.Node}}}
		all = append(all, plain, withError, withChange)
	}
	return all
}

// mayRestartFirst reports whether a program is stopped or hangs.
func mayRestartFirst(c *Cause) bool {
	isSilentProxy := c.Fault.Name == fault.Service && c.Form == ""
	isStopped := c.Form.IsUnanswered() || c.Form == fault.Proxy || c.Form == fault.PodsIgnored
	isAlwaysDown := c.Fault.Name == fault.Agent || c.Fault.Name == fault.LostQuorum
	hasEvidence := len(c.Errors)+len(c.Changes) > 0
	return !hasEvidence && (isSilentProxy || isStopped || isAlwaysDown)
}

var (
	// blocks matches a command that waits without a limit. The kubelet's unit does not have Type=notify.
	blocks = regexp.MustCompile(`systemctl (re)?start |(journalctl|timedatectl)( -[^-]|$)|\b(tail|logs|journalctl)\b[^|;]* (-f|--follow)\b|\bwatch |\bless\b`)
	// waitsForAPI matches what kubectl does until it has succeeded.
	waitsForAPI = regexp.MustCompile(`kubectl [^|;]*\b(drain|delete|wait|rollout status)\b`)
	readsLog    = regexp.MustCompile(`journalctl|\blogs\b|tail -n`)
	onlyLooks   = regexp.MustCompile(`^(See|Read|Look|Compare|Ask|Count|Query|Check) `)
)

func TestRulesOfSteps(t *testing.T) {
	report := reportOnce(t)
	for _, c := range withEvidence() {
		steps, _ := For(&c)
		if steps[0].Action.Starts() && !mayRestartFirst(&c) {
			report(&c, "a restart comes first: "+steps[0].Text)
		}
		hasLog := slices.ContainsFunc(steps, func(s Step) bool { return readsLog.MatchString(s.Command) || s.Text == askProvider })
		if len(c.Errors) > 0 && len(c.Fault.LogsFor(c.Form)) > 0 && !hasLog {
			report(&c, "no step reads the log of "+string(c.Fault.Name))
		}
		for _, s := range steps {
			command := strings.ReplaceAll(s.Command, "systemctl restart kubelet", "")
			isLimited := strings.Contains(command, "--timeout=") || strings.Contains(command, "--wait=false")
			waitsForever := waitsForAPI.MatchString(command) && !isLimited
			if blocks.MatchString(command) || waitsForever {
				report(&c, "this may block: "+s.Command)
			}
		}
		for _, s := range c.templates() {
			if onlyLooks.MatchString(s.Text) && s.Action() != fault.Look {
				report(&c, "add Does: Look to the step "+s.Text)
			}
		}
	}
}
