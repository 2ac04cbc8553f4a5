// Package change describes how nodes are set up, what has changed on them, and how they differ. All of it travels as
// facts. The package reads nothing from the node: package inventory does that.
package change

import (
	"path"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// Kind is a kind of thing that can change.
type Kind string

// The kinds, with what the name of a Key is.
const (
	Boot      Kind = "boot"
	Machine   Kind = "machine" // a property, such as "kernel"
	Version   Kind = "version" // a program
	Image     Kind = "image"   // a system workload and its container: "coredns/coredns"
	Command   Kind = "command" // of an add-on, named like its image. Only the names of its flags count
	Setting   Kind = "setting" // a program and its flag or setting: "kubelet cgroupDriver"
	Sysctl    Kind = "sysctl"
	Addresses Kind = "addresses"
	Taints    Kind = "taints"
	ConfigMap Kind = "configmap" // a file that a system pod mounts, as NAMESPACE/WORKLOAD/VOLUME/FILE

	// The names of these are paths.

	Manifest      Kind = "manifest"
	ProgramFile   Kind = "program-file" // named after its program
	KubeletFile   Kind = "kubelet-file"
	RuntimeFile   Kind = "runtime-file"
	NetworkFile   Kind = "network-file"
	ResolverFile  Kind = "resolver-file"
	InstallerFile Kind = "installer-file"
	Credential    Kind = "credential"
)

// Key identifies a thing that can change, on other nodes and at other times, too.
type Key struct {
	Kind Kind   `json:"kind"` // such as manifest, version, image or sysctl
	Name string `json:"name"` // of the file, program or setting
}

// HostName is the name of the machine. It is not compared between nodes.
var HostName = Key{Kind: Machine, Name: "host name"}

// Subject returns the subject of the fact about a thing.
func Subject(kind Kind, name string) string { return string(kind) + " " + name }

// ParseKey reads what Subject returns.
func ParseKey(subject string) Key {
	kind, name, _ := strings.Cut(subject, " ")
	return Key{Kind(kind), name}
}

// Title names the thing for people.
func (k Key) Title() string {
	switch k.Kind {
	case Image, Command:
		return string(k.Kind) + " of " + k.Name
	case ConfigMap:
		return path.Base(k.Name) + " in a ConfigMap of " + k.Workload()
	}
	return k.Name
}

// Workload returns NAMESPACE/WORKLOAD of a ConfigMap.
func (k Key) Workload() string { return path.Dir(path.Dir(k.Name)) }

// Concerns reports whether a change acts on one of the things.
func (k Key) Concerns(things []fault.Thing) bool {
	return slices.ContainsFunc(k.Effects(), func(e Effect) bool { return slices.Contains(things, e.Thing) })
}

// IsOfPod reports whether the thing is an image, a command, a ConfigMap or the manifest of a pod, which is given as NAMESPACE/NAME.
func (k Key) IsOfPod(pod, node string) bool {
	isPartOfPod := slices.Contains([]Kind{Image, Command, Manifest, ConfigMap}, k.Kind)
	return isPartOfPod && addon.Pod{Name: path.Base(pod), Node: node}.BelongsTo(k.program())
}

// CertificateOf returns where the certificate of a key would be; empty if the file is no key.
func CertificateOf(name string) string {
	if base, isKey := strings.CutSuffix(name, ".key"); isKey {
		return base + ".crt"
	}
	if base, isKey := strings.CutSuffix(name, "-key.pem"); isKey {
		return base + ".pem"
	}
	return ""
}

// AffectsCluster reports whether the thing can cause faults on other nodes.
func (k Key) AffectsCluster() bool {
	switch k.Kind {
	case Credential:
		return k.signsTokens() || k.program() == "ca" || k.program() == "apiserver"
	case Image, Command, ConfigMap, ProgramFile:
		return slices.Contains([]addon.Function{addon.DNS, addon.VirtualAddress, addon.ServiceAddresses}, addon.Named(k.program()).Provides)
	}
	return k.Kind == Taints || k.Kind == Manifest
}

// program is "etcd" for etcd.yaml.bak, and for the settings and images of etcd.
func (k Key) program() string {
	name := k.Name
	if k.Kind == ConfigMap {
		return path.Base(k.Workload())
	}
	if path.IsAbs(name) {
		name = path.Base(name)
	}
	if end := strings.IndexAny(name, " ./"); end >= 0 {
		return name[:end]
	}
	return name
}
