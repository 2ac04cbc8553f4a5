// Package advice says what to do about a cause: steps whose commands work on the node for which they
// are, as Kubernetes was installed there.
package advice

import (
	"net"
	"regexp"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/text"
)

// Step is one thing to do.
type Step struct {
	Text    string `json:"text"`              // what to do, and where
	Command string `json:"command,omitempty"` // to be typed there
}

// Node is a node on which something is to be done.
type Node struct {
	Name    string
	Address string // empty: not known
	nodefiles.Installation
}

// Cause is what the advice is about.
type Cause struct {
	Fault   fault.Name
	Form    fault.Form
	Subject string
	Nodes   []string // that have it
	Node    Node     // the one to begin with
	Server  Node     // a node of the control plane that answers; without a name, none is known
	Peer    string   // address of the node that Node does not reach; empty: not known
	// EtcdMembers is how many members etcd has; 0: not known.
	EtcdMembers int
}

// Title is the fault in one sentence without numbers and nodes; empty if it is not known.
func Title(name fault.Name, form fault.Form) string {
	r := remedies[name]
	if title, ok := r.titles[form]; ok {
		return title
	}
	return r.title
}

// NamesSubject reports whether the steps for a fault are about its subject. Those cannot be taken for
// another fault that blames it.
func NamesSubject(name fault.Name) bool {
	for _, s := range remedies[name].steps {
		if ofSubject.MatchString(s.text + s.command) {
			return true
		}
	}
	return false
}

var ofSubject = regexp.MustCompile(`\{(subject|host|namespace|name)\}`)

// For returns what to do about a cause, in this order, and what to avoid.
func For(c *Cause) (steps []Step, avoid string) {
	r := remedies[c.Fault]
	templates := r.steps
	if own, ok := r.forms[c.form()]; ok {
		templates = own
	}
	w := writer{cause: c}
	for _, template := range templates {
		if c.EtcdMembers == 1 && strings.Contains(template.text, "other members") {
			continue
		}
		if s, ok := w.write(template); ok && (len(steps) == 0 || s.Command == "" || s.Command != steps[len(steps)-1].Command) {
			steps = append(steps, s)
		}
	}
	if len(steps) == 0 && len(templates) > 0 {
		steps = []Step{{Text: "The provider of the cluster runs this part: open a support case."}}
	}
	avoid = r.avoid
	if c.EtcdMembers == 1 && strings.Contains(avoid, "more than half of them") {
		avoid = "Do not delete the data of etcd: it has no other member."
	}
	return steps, w.plain(c.Node).Replace(avoid)
}

// form returns the form of the fault. Where Grapevine runs in pods, so does the agent that is missing.
func (c *Cause) form() fault.Form {
	if c.Fault == fault.Agent && c.Node.Pod {
		return fault.InPod
	}
	return c.Form
}

// writer fills in the steps for a cause.
type writer struct {
	cause *Cause
	// etcdctlOn is the place where an earlier step has defined the function etcdctl; nil: none has.
	etcdctlOn *Node
	// nodesNamed is set when a step has said how to treat several nodes.
	nodesNamed bool
}

// write returns a step as it is shown. It is left out if its node has no such command.
func (w *writer) write(s step) (Step, bool) {
	node := w.cause.Node
	if s.place == onServer && !node.Server && w.cause.Server.Name != "" {
		node = w.cause.Server
		// A worker may have noticed first that another server does not answer.
		address, _, _ := net.SplitHostPort(w.cause.Subject)
		isOwn := net.ParseIP(address).IsLoopback() // of the worker, where a load balancer listens
		if address != "" && address != node.Address && !isOwn {
			node.Name = address
		}
	}
	command, ok := w.command(s.command, &node)
	words, known := node.expand(s.text)
	if !ok || !known {
		return Step{}, false
	}
	if !strings.HasSuffix(words, ".") && !strings.HasSuffix(words, "?") {
		words += "."
	}
	at := s.place
	if at == onNode && strings.HasPrefix(command, "kubectl ") { // workers have no credentials for it
		at = kubectl
	}
	return Step{Text: w.where(at, &node) + w.plain(w.cause.Node).Replace(words), Command: command}, true
}

// where says on which node a step is to be done.
func (w *writer) where(p place, node *Node) string {
	switch p {
	case onNode, onServer:
		if p == onServer && !node.Server {
			return "On a node of the control plane: "
		}
		if node.Name == w.cause.Node.Name && len(w.cause.Nodes) > 1 {
			nodes := "On " + text.List(w.cause.Nodes, 3)
			if w.nodesNamed {
				return nodes + ": "
			}
			w.nodesNamed = true
			return nodes + ", one after the other: "
		}
		return "On " + node.Name + ": "
	case onOneNode:
		return "On " + node.Name + ": "
	case kubectl:
		if command := node.commandFor("kubectl"); command != "kubectl" {
			return "With kubectl, on a server " + command + ": "
		}
		return "Where kubectl works: "
	case onNeighbor:
		return "On another node than " + node.Name + ": "
	}
	return ""
}

// command fills in a command for a node.
func (w *writer) command(template string, node *Node) (string, bool) {
	if strings.Contains(template, "{etcdctl}") {
		etcdctl := node.commandFor("etcdctl")
		if etcdctl == "" {
			return "", false
		}
		template = strings.ReplaceAll(template, "{etcdctl}", "etcdctl")
		if w.etcdctlOn == nil || w.etcdctlOn.Name != node.Name {
			w.etcdctlOn = node
			template = defineEtcdctl(etcdctl) + template
		}
	}
	command, ok := node.expand(template)
	if node.Installer == "rke2" && strings.Contains(command, "crictl ") {
		command = rke2Crictl + command
	}
	return w.quoted(*node).Replace(command), ok
}

// defineEtcdctl makes the commands after it short: they need no certificates.
func defineEtcdctl(command string) string {
	if command == "etcdctl" {
		return ""
	}
	if strings.HasPrefix(command, "etcdctl ") {
		command = "command " + command // and not this function again
	}
	return "etcdctl() { " + command + ` "$@"; }; `
}

// word is a command of an installation in a step: {restart kubelet}.
var word = regexp.MustCompile(`\{[a-zA-Z -]+\}`)

// expand replaces the words of an installation. It returns false if the node has none for one of them.
func (n *Node) expand(template string) (expanded string, ok bool) {
	ok = true
	expanded = word.ReplaceAllStringFunc(template, func(braced string) string {
		name := strings.Trim(braced, "{}")
		if _, isCommand := kubeadm[name]; !isCommand {
			return braced
		}
		command := n.commandFor(name)
		ok = ok && command != ""
		return command
	})
	return expanded, ok
}

// commandFor returns the command that a word stands for on this node; empty if it has none.
func (n *Node) commandFor(name string) string {
	all, known := installations[n.Installer]
	if !known {
		all = kubeadm
	}
	command := all[name]
	switch {
	case command == "":
		return ""
	case name == "etcdctl" && n.Etcdctl != "":
		command = n.Etcdctl
	case n.EtcdService:
		if own, ok := etcdService[name]; ok {
			command = own
		}
	}
	if n.DataDir != "" {
		command = strings.ReplaceAll(command, nodefiles.UsualDataDir(n.Installer), n.DataDir)
	}
	service := services[n.Installer][1]
	if n.Server {
		service = services[n.Installer][0]
	}
	runtime := n.Runtime
	if runtime == "" {
		runtime = "containerd"
	}
	return strings.NewReplacer("{service}", service, "{runtime}", runtime).Replace(command)
}

// plain fills names into a text.
func (w *writer) plain(node Node) *strings.Replacer {
	return w.fill(node, func(s string) string { return s })
}

// quoted fills names into a command.
func (w *writer) quoted(node Node) *strings.Replacer { return w.fill(node, Quote) }

func (w *writer) fill(node Node, as func(string) string) *strings.Replacer {
	subject := w.cause.Subject
	namespace, name, _ := strings.Cut(subject, "/")
	host, _, _ := net.SplitHostPort(subject)
	address := node.Address
	if address == "" {
		address = "ADDRESS"
	}
	peer := w.cause.Peer
	if peer == "" {
		peer = "ADDRESS"
	}
	return strings.NewReplacer("{node}", as(w.cause.Node.Name), "{address}", as(address), "{peer}", as(peer), "{subject}", as(subject), "{host}", as(host),
		"{namespace}", as(namespace), "{name}", as(name))
}

var needsNoQuotes = regexp.MustCompile(`^[\w.:/@%+=,-]+$`)

// Quote returns s as one word of a shell command, or a part of one, whatever a check
// has found as a name. It is never an option.
func Quote(s string) string {
	s = strings.TrimLeft(s, "-")
	if needsNoQuotes.MatchString(s) {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}
