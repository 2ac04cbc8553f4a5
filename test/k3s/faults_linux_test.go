package k3s

import (
	"time"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/test/judge"
)

// scenario is a fault, and all that may be shown of it.
type scenario struct {
	name     string
	on       []string // the nodes that get the fault
	inject   string   // typed on each of them; empty: they lose power
	repair   string   // what the operator does there by hand; empty: the printed commands are enough
	observer string
	stays    time.Duration // how long it is watched after its reason is shown, if longer than usual
	expect   judge.Expectation
}

const (
	restartAgent = "\nsystemctl restart --no-block k3s-agent"
	config       = "/etc/rancher/k3s/config.yaml"
	password     = "/etc/rancher/node/password"
	template     = "/var/lib/rancher/k3s/agent/etc/containerd/config-v3.toml.tmpl"
	dropRule     = "INPUT -s agent-1 -p tcp --dport 6443 -j DROP"
)

var (
	agent  = []string{"agent-1"}
	server = []string{"server-1"}

	starts  = []fault.Action{fault.Start, fault.Restart}
	repairs = []fault.Action{fault.Undo, fault.Fix}
)

// withSQLite are the faults of a cluster with one server.
var withSQLite = []scenario{
	{
		name: "agent-stopped", on: agent, observer: "server-1",
		inject: "systemctl stop k3s-agent",
		expect: judge.Expectation{
			Cause: "^kubelet$", Node: "agent-1", Critical: true, Reason: "k3s-agent is stopped", Errors: judge.None,
			Step: judge.Step{Does: starts, Has: "systemctl .*start.* k3s-agent"},
		},
	},
	{
		name: "server-stopped", on: server, observer: "agent-1",
		inject: "systemctl stop k3s",
		expect: judge.Expectation{
			Cause: "^apiserver$", Node: "server-1", Says: "k3s", Critical: true, Reason: "k3s is stopped", Errors: judge.None,
			Step: judge.Step{Does: starts, Has: "systemctl .*start.* k3s$"},
		},
	},
	{
		name: "node-password-lost", on: agent, observer: "server-1",
		inject: "mv " + password + " password" + restartAgent,
		repair: "mv password " + password + restartAgent,
		expect: judge.Expectation{
			Cause: "^kubelet$", Node: "agent-1", Says: "k3s-agent does not finish starting", Critical: true,
			Reason: "Node password rejected", Errors: judge.OnlyReason, MayChange: password,
			Step: judge.Step{Does: repairs, Has: "agent-1"},
		},
	},
	{
		name: "wrong-token", on: agent, observer: "server-1",
		inject: "rm /var/lib/rancher/k3s/agent/client-kubelet.*; sed -i 's/^token: /token: not-/' " + config + restartAgent,
		repair: "sed -i 's/^token: not-/token: /' " + config + restartAgent,
		expect: judge.Expectation{
			Cause: "^kubelet$", Node: "agent-1", Says: "k3s-agent does not finish starting", Critical: true,
			Reason: "not authorized", Errors: judge.OnlyReason, MayChange: config + "|client-kubelet", Never: "only-for-this-test",
			Step: judge.Step{Does: repairs, Has: "agent-1"},
		},
	},
	{
		name: "unknown-kubelet-flag", on: agent, observer: "server-1",
		inject: "echo 'kubelet-arg+: [max-pod=250]' >" + config + ".d/pods.yaml" + restartAgent,
		repair: "rm " + config + ".d/pods.yaml",
		expect: judge.Expectation{
			Cause: "^kubelet$", Node: "agent-1", Says: "k3s-agent has failed", Critical: true,
			Reason: "unknown flag: --max-pod", Errors: judge.OnlyReason, Changes: []string{"pods.yaml"},
			Step: judge.Step{Does: repairs, Has: "pods.yaml"},
		},
	},
	{
		name: "containerd-template", on: agent, observer: "server-1",
		inject: `echo "[plugins.'io.containerd.cri.v1.runtime'.containerd.runtimes.runc.options]" >>` + template + restartAgent,
		repair: "sed -i '$d' " + template,
		expect: judge.Expectation{
			Cause: "^cri$", Node: "agent-1", Critical: true,
			Reason: "table options already exists", Errors: judge.OnlyReason, Changes: []string{"config-v3.toml.tmpl"},
			Step: judge.Step{Does: repairs, Has: "config-v3.toml.tmpl"},
		},
	},
	{
		name: "api-port-blocked", on: server, observer: "agent-1",
		inject: "iptables -I " + dropRule,
		repair: "iptables -D " + dropRule,
		expect: judge.Expectation{
			Cause: "^apiserver$", Node: "server-1", Says: "blocked for agent-1", Critical: true, Reason: "chain INPUT", Errors: judge.None,
			Step: judge.Step{Does: repairs, Has: "On server-1: .*(rule|firewall)"},
		},
	},
}

// withEtcd are the faults of a cluster with three servers.
var withEtcd = []scenario{
	{
		name: "flannel-wrong-interface", on: agent, observer: "server-1",
		inject: "ip link add eth9 up type bridge; ip address add 192.0.2.9/24 dev eth9\n" +
			"echo 'flannel-iface: eth9' >" + config + ".d/flannel.yaml" + restartAgent,
		repair: "rm " + config + ".d/flannel.yaml; ip link delete eth9",
		expect: judge.Expectation{
			Cause: "^overlay$", Node: "agent-1", Critical: true,
			Reason: "flannel.yaml", Errors: judge.None, Changes: []string{"flannel.yaml"}, MayChange: "eth9",
			Step: judge.Step{Does: []fault.Action{fault.Undo}, Has: "flannel.yaml"},
		},
	},
	{
		name: "one-server-stopped", on: []string{"server-2"}, observer: "server-1",
		inject: "systemctl stop k3s",
		expect: judge.Expectation{
			Cause: "^etcd$", Node: "server-2", Says: "k3s", Reason: "k3s is stopped", Errors: judge.None,
			Step: judge.Step{Does: starts, Has: "systemctl .*start.* k3s$"},
		},
	},
	{
		name: "all-servers-stopped", on: []string{"server-1", "server-2", "server-3"}, observer: "agent-1",
		inject: "systemctl stop k3s",
		expect: judge.Expectation{
			Cause: "^lost-quorum$", Critical: true, Reason: "0 of 3 members", Errors: judge.None,
			Step: judge.Step{Does: starts, Has: "systemctl .*--no-block.* k3s$"},
		},
	},
	{
		name: "two-servers-off", on: []string{"server-2", "server-3"}, observer: "agent-1",
		stays: 80 * time.Second, // until k3s on the last server has exited, and waits for a quorum
		expect: judge.Expectation{
			Cause: "^split$", Says: "no quorum", Critical: true, Reason: "server-2 and server-3 are unreachable", Errors: judge.None,
			Step: judge.Step{Does: []fault.Action{fault.Look}, Has: "power"},
		},
	},
}
