package change

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// Effect says on what a change acts, and when.
type Effect struct {
	Thing  fault.Thing
	AtOnce bool // it needs no restart
	// Readers are the names of the processes that read the thing when they start. The first that runs counts.
	Readers []string
}

// allInOne are the processes of installations that contain or start the components, such as k3s.
var allInOne = func() []string {
	names := []string{"kubelite"}
	for _, d := range distro.All {
		names = append(names, slices.Sorted(maps.Keys(d.Processes))...)
	}
	return names
}()

// Effects returns on what a change of the thing acts. Most things belong to one program.
func (k Key) Effects() []Effect {
	if k == HostName { // it becomes the name of the Node
		return []Effect{readBy("kubelet")}
	}
	switch k.Kind {
	case Boot, Machine:
		return atOnce(fault.Machine)
	case Addresses:
		return atOnce(fault.Addresses)
	case Taints:
		return atOnce(fault.Taints)
	case Sysctl:
		if strings.HasPrefix(k.Name, "net.") {
			return atOnce(fault.Sysctls)
		}
		return atOnce(fault.KernelLimits)
	case NetworkFile: // the runtime reads it for each new pod
		return atOnce(fault.NetworkPluginSetup)
	case ResolverFile:
		return k.resolverEffects()
	case InstallerFile:
		return []Effect{{Thing: fault.InstallerFiles, Readers: allInOne}}
	case KubeletFile:
		return []Effect{readBy("kubelet")}
	case RuntimeFile:
		return k.runtimeEffects()
	case Credential:
		return k.credentialEffects()
	case ProgramFile:
		return []Effect{readBy(k.program())}
	case ConfigMap:
		return []Effect{reloadedBy(k.program())}
	}
	// The kubelet applies a manifest at once. Versions and images are those that are in use.
	thing := setupOf(k.program())
	if k.Kind == Manifest && thing == fault.SetupOf(fault.Nothing) {
		thing = fault.OtherManifests
	}
	return atOnce(thing)
}

func atOnce(thing fault.Thing) []Effect { return []Effect{{Thing: thing, AtOnce: true}} }

func setupOf(program string) fault.Thing {
	if program == "runtime" {
		return fault.RuntimeSetup
	}
	return fault.SetupOf(fault.BrokenBy(addon.Named(program)))
}

// readBy returns the effect of a file that a program reads when it starts.
func readBy(program string) Effect {
	a := addon.Named(program)
	effect := Effect{Thing: setupOf(program), Readers: []string{program}}
	if len(a.Processes) > 0 {
		effect.Readers = []string{a.Processes[0]} // the others run only for a moment
	}
	if a.Provides == addon.Runtime {
		effect.Readers = append(effect.Readers, "crio")
	} else if fault.ComponentOf(a) != "" {
		effect.Readers = append(effect.Readers, allInOne...)
	}
	return effect
}

// reloadedBy returns the effect of a file that a program may also read again while it runs.
func reloadedBy(program string) Effect {
	effect := readBy(program)
	effect.AtOnce = true
	return effect
}

func (k Key) runtimeEffects() []Effect {
	program := k.program()
	switch {
	case strings.HasSuffix(k.Name, "/agent/etc/containerd/config.toml"): // k3s and RKE2 write it at each start, from files that are watched
		return nil
	case strings.Contains(k.Name, "/docker/"):
		return []Effect{readBy("docker")}
	case program == "runc", program == "crun", strings.HasPrefix(program, "containerd-shim"): // started for each container
		return atOnce(fault.RuntimeSetup)
	}
	return []Effect{readBy("containerd")}
}

// resolverEffects has the DNS server, too: its pod gets a copy of resolv.conf when it starts.
func (k Key) resolverEffects() []Effect {
	effects := atOnce(fault.ResolverFiles)
	if k.program() == "resolv" {
		effects = append(effects, readBy("coredns"))
	}
	return effects
}

func (k Key) credentialEffects() (effects []Effect) {
	for _, program := range k.credentialUsers() {
		effect := reloadedBy(string(program))
		if strings.HasSuffix(k.Name, "-current.pem") { // the kubelet renews it, and uses it from then on
			effect.Readers = nil
		}
		effects = append(effects, effect)
	}
	return effects
}

// credentialUsers returns the programs that use a key, a certificate or a kubeconfig, by the names that installers choose.
func (k Key) credentialUsers() []distro.Program {
	name := k.program()
	isOfEtcd := strings.Contains(path.Dir(k.Name), "etcd") || strings.HasPrefix(name, "etcd")
	isAuthority := name == "ca" || strings.HasSuffix(name, "-ca")
	switch {
	case isOfEtcd && isAuthority:
		return []distro.Program{distro.Etcd, distro.APIServer}
	case isOfEtcd && name != "client":
		return []distro.Program{distro.Etcd}
	case strings.Contains(name, "apiserver"), strings.HasPrefix(name, "front-proxy"):
		return []distro.Program{distro.APIServer}
	case isAuthority:
		return []distro.Program{distro.APIServer, distro.ControllerManager, distro.Kubelet}
	case k.signsTokens():
		return []distro.Program{distro.APIServer, distro.ControllerManager}
	case strings.Contains(name, "kubelet"):
		return []distro.Program{distro.Kubelet}
	case strings.Contains(name, "scheduler"):
		return []distro.Program{distro.Scheduler}
	case strings.Contains(name, "controller"):
		return []distro.Program{distro.ControllerManager}
	case strings.Contains(name, "admin"):
		return nil
	}
	return []distro.Program{distro.APIServer}
}

func (k Key) signsTokens() bool { return k.program() == "sa" || k.program() == "service" }
