package advice

import (
	"cmp"
	"net"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// placeholder matches an action such as {restart kubelet}, or a value such as {node}.
var placeholder = lazy.MustCompile(`\{[a-zA-Z -]+\}`)

// valueOrBlank also matches a blank such as UNIT.
var valueOrBlank = lazy.MustCompile(placeholder.String() + `|\b[A-Z]{2,}\b`)

// resolved is a template whose actions are replaced by commands. It has the worst effect of these.
type resolved struct {
	distro.Command
	program distro.Program // that it is about; may be empty
}

// resolve replaces the actions in a template. It returns false if the node has no command for one of them.
func resolve(template string, installation distro.Node) (r resolved, ok bool) {
	ok = true
	if usesEtcdctl(template) {
		r.program = distro.Etcd
		ok = installation.Access.Client == ""
	}
	r.Line = placeholder.ReplaceAllStringFunc(template, func(braced string) string {
		action := distro.Action(strings.Trim(braced, "{}"))
		if !action.IsKnown() {
			return braced
		}
		command := installation.Command(action)
		ok = ok && command.Line != ""
		r.Pods = max(r.Pods, command.Pods)
		r.Note = cmp.Or(r.Note, command.Note)
		r.NeedsAPI = command.NeedsAPI
		_, r.program = action.Split()
		return command.Line
	})
	return r, ok
}

// fill replaces the placeholders of values. It does so in one pass, so a value that looks like a placeholder stays
// within its quotes.
func (c *Cause) fill(template string, values map[string]string, quote func(string) string) string {
	return valueOrBlank.ReplaceAllStringFunc(template, func(word string) string {
		value, isKnown := values[word]
		if !isKnown {
			value, isKnown = c.Names[fault.Blank(word)]
		}
		if !isKnown {
			return word
		}
		return quote(value)
	})
}

func (c *Cause) fillText(template string, node *Node) string {
	return c.fill(template, c.values(node), func(value string) string { return value })
}

// fillCommand quotes the values, and names nodes as Kubernetes does.
func (c *Cause) fillCommand(template string, node *Node) string {
	values := c.values(node)
	values["{node}"] = cmp.Or(c.Node.KubernetesName, c.Node.Name)
	values["{here}"] = cmp.Or(node.KubernetesName, values["{here}"])
	return c.fill(template, values, text.ShellQuote)
}

// installationOf returns the commands of a node, with those for the member of etcd that the cause is about.
func (c *Cause) installationOf(node *Node) distro.Node {
	installation := node.Distro()
	installation.Member = c.Names.EtcdMember()
	return installation
}

func (c *Cause) values(node *Node) map[string]string {
	installation := c.installationOf(node)
	namespace, name, _ := strings.Cut(c.Subject, "/")
	host, _, _ := net.SplitHostPort(c.Subject)
	values := map[string]string{
		"{node}":      c.Node.Name,
		"{here}":      cmp.Or(node.Name, "NODE"), // differs from {node} in steps for a server
		"{address}":   cmp.Or(node.Address, "ADDRESS"),
		"{peer}":      cmp.Or(c.Peer, "ADDRESS"),
		"{subject}":   c.Subject,
		"{host}":      host,
		"{namespace}": namespace,
		"{name}":      name,
		"{data}":      installation.DataDir,
		"{pod logs}":  cmp.Or(node.PodLogs, distro.PodLogs),
		"{service}":   installation.Role.Service,
		"{runtime}":   installation.Runtime,
		"{etcd unit}": installation.EtcdUnit(),
		"{etcdctl}":   "etcdctl",
	}
	if c.Form == fault.Forwarding && c.Names[fault.SysctlBlank] == "" { // agents up to 0.3.0 do not name it
		values[string(fault.SysctlBlank)] = "net.ipv4.ip_forward"
	}
	return values
}
