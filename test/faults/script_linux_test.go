package faults

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/grapevine-mesh/grapevine/alerts"
	"github.com/grapevine-mesh/grapevine/test/machine"
	"github.com/grapevine-mesh/grapevine/test/netsim"
	"github.com/grapevine-mesh/grapevine/test/real"
)

var (
	//go:embed testdata/functions.sh
	shellFunctions string
	//go:embed testdata/applications.sh
	applicationFunctions string
)

// script has actions that are done one after the other. In YAML it is a map, or a list of maps if a key repeats:
//
//	cp-1 cp-2: COMMANDS   are typed on these nodes, and may call testdata/functions.sh
//	all: COMMANDS         are typed on all nodes
//	gateway: COMMANDS     run on the host beside the nodes, without functions
//	power-off: cp-1 cp-2  is done to these machines: see machineActions
//	separate: cp-1 cp-2   cuts the links between these nodes and the others
//	site: heal the disks  see siteActions
//	wait: 30s             does nothing for that time
type script []action

// action changes a cluster. If it types commands, the shell reads shellOptions before them.
type action func(ctx context.Context, c *cluster, shellOptions string) error

// machineActions need more than a shell on the machine.
var machineActions = map[string]func(context.Context, *machine.Machine) error{
	"power-off":      func(_ context.Context, m *machine.Machine) error { return m.PowerOff() },
	"shut-down":      func(ctx context.Context, m *machine.Machine) error { return m.ShutDown(ctx) },
	"power-on":       func(ctx context.Context, m *machine.Machine) error { return m.PowerOn(ctx) },
	"unplug":         func(_ context.Context, m *machine.Machine) error { return m.Host.Unplug() },
	"plug":           func(_ context.Context, m *machine.Machine) error { return m.Host.Plug() },
	"change-address": func(_ context.Context, m *machine.Machine) error { return m.SetAddress("10.77.0.77") },
	"freeze":         func(ctx context.Context, m *machine.Machine) error { return signalAll(ctx, m, "STOP") },
	"thaw":           func(ctx context.Context, m *machine.Machine) error { return signalAll(ctx, m, "CONT") },
}

// siteActions change what is beside the machines, or need more than one of them.
var siteActions = map[string]action{
	"stop the balancer":  func(_ context.Context, c *cluster, _ string) error { return c.Balancer.Kill() },
	"start the balancer": func(_ context.Context, c *cluster, _ string) error { return c.Balancer.Start() },

	"slow down the disk of etcd": change(func(c *cluster) { c.etcdDisk.Set(real.DiskFault{Fsync: 1500 * time.Millisecond}) }),
	"hang the file server":       change(func(c *cluster) { c.fileServer.Set(real.DiskFault{Hang: true}) }),
	"heal the disks": change(func(c *cluster) {
		c.etcdDisk.Heal()
		c.fileServer.Heal()
	}),

	"drop queries to the name server":  linkToGateway(netsim.Link{Drop: netsim.UDPTo(53)}),
	"delay queries to the name server": linkToGateway(netsim.Link{Delay: 3 * time.Second, Slows: netsim.UDPTo(53)}),
	"heal the network":                 change(func(c *cluster) { c.Site.Network.Heal() }),

	"copy the CA of cp-1": copyCA,
	"write the manifests of the controller managers as the runbook says": rewriteControllerManagers,
}

// allNodes stands for the names of all nodes.
const allNodes = "all"

// nodeNames matches the names of one or more nodes.
var nodeNames = regexp.MustCompile(`^((cp|node)-[1-3]( |$))+$`)

// UnmarshalYAML keeps the order of the keys.
func (s *script) UnmarshalYAML(node *yaml.Node) error {
	maps := []*yaml.Node{node}
	if node.Kind == yaml.SequenceNode {
		maps = node.Content
	}
	for _, m := range maps {
		if m.Kind != yaml.MappingNode {
			return fmt.Errorf("line %d: a script has to say where it is typed", m.Line)
		}
		for i := 0; i < len(m.Content); i += 2 {
			key := m.Content[i].Value
			value := m.Content[i+1].Value
			next := parseAction(key, value)
			if next == nil {
				return fmt.Errorf("line %d: unknown action %s: %s", m.Content[i].Line, key, value)
			}
			*s = append(*s, next)
		}
	}
	return nil
}

// parseAction returns nil if there is no such action.
func parseAction(key, value string) action {
	isPlace := key == allNodes || nodeNames.MatchString(key)
	switch {
	case key == "site":
		return siteActions[value]
	case key == "gateway" && value != "":
		return onGateway(value)
	case key == "wait":
		if duration, err := time.ParseDuration(value); err == nil {
			return wait(duration)
		}
	case isPlace && value != "":
		return typed(key, value)
	case key == "separate" && nodeNames.MatchString(value):
		return change(func(c *cluster) { c.separate(value) })
	case machineActions[key] != nil && nodeNames.MatchString(value):
		return func(ctx context.Context, c *cluster, _ string) error {
			return machine.OnEach(c.machines(value), func(m *machine.Machine) error { return machineActions[key](ctx, m) })
		}
	}
	return nil
}

// inject types with set -e: a fault of which a part is missing would test something else.
func (c *cluster) inject(ctx context.Context, s script) error { return s.run(ctx, c, "set -e; ") }

// do goes on after a command that fails, so that as much as possible is repaired.
func (c *cluster) do(ctx context.Context, s ...action) error { return script(s).run(ctx, c, "") }

func (s script) run(ctx context.Context, c *cluster, shellOptions string) error {
	var errs []error
	for _, next := range s {
		errs = append(errs, next(ctx, c, shellOptions))
	}
	return errors.Join(errs...)
}

// typed types commands on several nodes at the same time. Spaces separate their names.
func typed(nodes, commands string) action {
	return func(ctx context.Context, c *cluster, shellOptions string) error {
		return machine.OnEach(c.machines(nodes), func(m *machine.Machine) error {
			if err := m.WriteFile("/root/functions.sh", shellFunctions+applicationFunctions+c.functions); err != nil {
				return err
			}
			_, err := m.Type(ctx, shellOptions+". ./functions.sh; "+commands)
			return err
		})
	}
}

func onGateway(commands string) action {
	return func(ctx context.Context, c *cluster, shellOptions string) error {
		_, err := c.Site.Gateway.Run(ctx, "/bin/bash", "-c", shellOptions+commands)
		return err
	}
}

func (c *cluster) machines(names string) []*machine.Machine {
	if names == allNodes {
		return c.Nodes
	}
	var all []*machine.Machine
	for name := range strings.FieldsSeq(names) {
		all = append(all, c.Node(name))
	}
	return all
}

// change is an action that cannot fail.
func change(do func(*cluster)) action {
	return func(_ context.Context, c *cluster, _ string) error {
		do(c)
		return nil
	}
}

func wait(duration time.Duration) action { return change(func(*cluster) { time.Sleep(duration) }) }

func (c *cluster) separate(nodes string) {
	var hosts []*netsim.Host
	for _, m := range c.machines(nodes) {
		hosts = append(hosts, m.Host)
	}
	c.Site.Network.Separate(netsim.Link{Cut: true}, hosts...)
}

// linkToGateway changes what happens to packets from the nodes to the gateway. It has the name server and the balancer.
func linkToGateway(link netsim.Link) action {
	return change(func(c *cluster) {
		gateway := len(c.Nodes) + 1
		for i := range c.Nodes {
			c.Site.Network.Link(i+1, gateway, link)
		}
	})
}

// signalAll sends a signal to all processes of a machine.
func signalAll(ctx context.Context, m *machine.Machine, signal string) error {
	_, err := m.Host.Run(ctx, "/bin/sh", "-c", "kill -"+signal+" -1")
	return err
}

func copyCA(_ context.Context, c *cluster, _ string) error {
	const path = "/etc/kubernetes/pki/ca.crt"
	certificate, err := os.ReadFile(c.Node("cp-1").Root() + path)
	if err != nil {
		return err
	}
	return machine.OnEach(c.Nodes[1:], func(n *machine.Machine) error { return n.WriteFile(path, string(certificate)) })
}

// manifestCommands finds the commands of a runbook that write a manifest again.
var manifestCommands = regexp.MustCompile(`kubectl .*\n *kubeadm init phase control-plane .*`)

func rewriteControllerManagers(ctx context.Context, c *cluster, _ string) error {
	runbook, err := alerts.Runbook("controller-manager")
	if err != nil {
		return err
	}
	return c.do(ctx, typed("cp-1 cp-2 cp-3", manifestCommands.FindString(runbook)))
}
