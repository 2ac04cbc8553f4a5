package advice

import (
	"cmp"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

func usesEtcdctl(template string) bool { return strings.Contains(template, "{etcdctl}") }

// shellWord matches a value in which the shell runs nothing: harmless characters, quoted text and escaped quotes.
const shellWord = `([\w.:/@%+=,\[\]-]|'[^']*'|\\')*`

// execInContainer matches distro.ExecInEtcd with any name of a container.
const execInContainer = `crictl exec \$\(crictl ps -q --name '\^[a-z0-9-]+\$'\) `

// plainEtcdctl matches the command that a node reports, if that is only etcdctl with the flags for a connection.
var plainEtcdctl = lazy.MustCompile(`^(` + execInContainer + `)?etcdctl( --(cacert|cert|key|endpoints)=` + shellWord + `)*$`)

// etcdctl returns the command that reaches the member that the cause is about.
func (c *Cause) etcdctl(node *Node) string {
	installation := c.installationOf(node)
	if wrapped, isKnown := installation.EtcdMembers[installation.Member.Purpose]; isKnown {
		return wrapped.Etcdctl
	}
	reported := cmp.Or(c.Names[fault.EtcdctlBlank], node.Etcdctl)
	if c.IsFromAfar && installation.Member.Purpose == "" {
		reported = node.Etcdctl // certificates may be named after their node
	}
	switch {
	case plainEtcdctl.MatchString(reported):
		return reported
	case node.EtcdService || installation.Etcdctl == "":
		return "etcdctl"
	}
	return c.fillCommand(installation.Etcdctl, node)
}

// defineEtcdctl returns a shell function that keeps later commands short: they need no certificates.
func (c *Cause) defineEtcdctl(node *Node) (function string, mayBeMissing bool) {
	command := c.etcdctl(node)
	isOnHost := strings.HasPrefix(command, "etcdctl")
	mayBeMissing = isOnHost && !node.EtcdService
	if command == "etcdctl" {
		return "", mayBeMissing
	}
	if isOnHost {
		command = "command " + command // and not this function again
	}
	return "etcdctl() { " + command + ` "$@"; }; `, mayBeMissing
}

// reachAllMembers moves a step with --cluster to each member if etcdctl does not reach the others. On loopback, the
// flag would ask the local member once for each of the others, and report a dead one as healthy.
func (c *Cause) reachAllMembers(s fault.Step) fault.Step {
	const flag = " --cluster"
	isLocal := c.Node.Distro().EtcdIsLocal || c.Names[fault.EtcdOnLoopbackBlank] != ""
	if isLocal && !c.isIn(fault.OnlyEtcdMember) && usesEtcdctl(s.Command) && strings.Contains(s.Command, flag) {
		s.Command = strings.ReplaceAll(s.Command, flag, "")
		s.On = fault.EachEtcdNode
	}
	return s
}
