package distro

import (
	"slices"
	"strings"
)

// Command is a line for the shell, and what it does to the pods that run on the node.
type Command struct {
	Line     string
	Pods     Effect
	Note     string // what else the operator has to know, in whole sentences
	NeedsAPI bool   // it is typed where kubectl works: workers have no credentials for it
}

// Remarks returns what an operator needs to know before typing the command; it may be empty.
func (c Command) Remarks() string { return strings.TrimSpace(c.Pods.Sentence() + " " + c.Note) }

// harmless returns a command that restarts nothing.
func harmless(line string) Command { return Command{Line: line, Pods: Untouched} }

// Effect is what a command does to running pods. The constants are ordered by harm.
type Effect int

// The effects. A command has to name one, so zero is none of them.
const (
	Untouched     Effect = iota + 1 // the command restarts nothing
	KeepRunning                     // it restarts a service, which pods survive
	OnlyComponent                   // it restarts pods of Kubernetes itself, and no others
	MayEnd                          // it depends on settings
	EndByReboot
)

// Sentence describes the effect. It is empty if no pod of an application is concerned.
func (e Effect) Sentence() string {
	switch e {
	case KeepRunning:
		return "Pods keep running."
	case MayEnd:
		return "The pods of the node may end."
	case EndByReboot:
		return "Reboot the node: all its pods end."
	}
	return ""
}

// Action names a command. The steps of faults have it between braces.
type Action string

// The actions that are not about a single component.
const (
	ListManifests         Action = "manifests"
	FindEtcdManifest      Action = "etcd manifest"
	RenewCertificates     Action = "renew certificates"
	RestartControlPlane   Action = "restart control plane"
	RenewCA               Action = "renew CA"
	TrustCA               Action = "trust CA"
	NewKubeletCertificate Action = "new kubelet certificate"
	CopyKubeconfig        Action = "copy kubeconfig"
)

// Verb is what an action does with a component.
type Verb string

// The verbs.
const (
	ShowLog Verb = "log"
	Start   Verb = "start"
	Restart Verb = "restart"
)

// Of returns the action for a program, such as "restart kubelet".
func (v Verb) Of(program Program) Action { return Action(string(v) + " " + string(program)) }

// Split returns what Verb.Of has joined. Both results are empty for other actions.
func (a Action) Split() (Verb, Program) {
	verb, program, _ := strings.Cut(string(a), " ")
	isVerb := slices.Contains([]Verb{ShowLog, Start, Restart}, Verb(verb))
	if !isVerb || !slices.Contains(Programs, Program(program)) {
		return "", ""
	}
	return Verb(verb), Program(program)
}

// IsKnown reports whether there is such an action. Kubeadm has all of them.
func (a Action) IsKnown() bool { return Node{Distro: Kubeadm}.Command(a).Line != "" }

// ExecInEtcd is the beginning of a command that runs in the container of etcd.
const ExecInEtcd = "crictl exec $(crictl ps -q --name '^etcd$')"

func etcdctlWith(ca, client string) string {
	return "etcdctl --cacert=" + ca + " --cert=" + client + ".crt --key=" + client + ".key"
}

// restartService is for installations that run everything as one service. Its start also renews the certificates.
// Without --no-block, systemctl waits until a unit with Type=notify is ready, which may need other nodes or never happen.
var restartService = Command{Line: "systemctl --no-block restart {service}", Pods: KeepRunning}

// stopContainer restarts a program in a static pod: the kubelet starts it again.
func stopContainer(program Program) Command {
	return Command{Line: "crictl stop $(crictl ps -q --name '^" + string(program) + "$')", Pods: OnlyComponent}
}
