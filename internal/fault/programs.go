package fault

import (
	"cmp"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/distro"
)

// ofFunction has the fault that follows when a program that provides a function does not run.
var ofFunction = map[addon.Function]Name{
	addon.PodNetwork:        Overlay,
	addon.Services:          Service,
	addon.DNS:               DNS,
	addon.DNSCache:          DNS,
	addon.APIAccess:         APIServer,
	addon.VirtualAddress:    APIAddress,
	addon.ServiceAddresses:  LoadBalancer,
	addon.Etcd:              Etcd,
	addon.APIServer:         APIServer,
	addon.ControllerManager: ControllerManager,
	addon.Scheduler:         Scheduler,
	addon.Kubelet:           Kubelet,
	addon.Runtime:           CRI,
	addon.Docker:            Docker,
}

// components has the fault of each program that an installation may combine with others.
var components = map[distro.Program]Name{
	distro.Kubelet:           Kubelet,
	distro.Runtime:           CRI,
	distro.APIServer:         APIServer,
	distro.ControllerManager: ControllerManager,
	distro.Scheduler:         Scheduler,
}

// MainPart returns the fault of the main part of a program if name and form are about another part of it; otherwise
// it is empty. On a server of k3s, for example, the kubelet is a part of the program whose main part is the API server.
func MainPart(node distro.Node, name Name, form Form) Name {
	parts := node.Role.OneProgram
	isFaulty := func(part distro.Program) bool {
		if part == distro.APIProxy {
			return name == APIServer && form == Proxy
		}
		return components[part] == name
	}
	if len(parts) > 0 && slices.ContainsFunc(parts[1:], isFaulty) {
		return components[parts[0]]
	}
	return ""
}

// BrokenBy returns the fault that follows when a program does not run: Nothing if the cluster works without it.
func BrokenBy(program *addon.Addon) Name { return cmp.Or(ofFunction[program.Provides], Nothing) }

// AllBrokenBy returns BrokenBy, and what else may follow, depending on how the program is configured.
func AllBrokenBy(program *addon.Addon) []Name {
	if program.Provides == addon.VirtualAddress {
		return []Name{APIAddress, LoadBalancer}
	}
	return []Name{BrokenBy(program)}
}

// BrokenByUnits returns the faults that follow when these units do not run: only Nothing if the cluster needs none.
func BrokenByUnits(units []string) (broken []Name) {
	for _, unit := range units {
		if program := addon.OfUnit(unit); BrokenBy(program) != Nothing {
			broken = append(broken, AllBrokenBy(program)...)
		}
	}
	if len(broken) == 0 {
		return []Name{Nothing}
	}
	return broken
}

// ComponentOf returns the fault that the check of a core program reports when that does not run. It is empty for add-ons,
// such as a proxy in front of the API servers.
func ComponentOf(program *addon.Addon) Name {
	if slices.Contains(addon.All, program) {
		return ""
	}
	return ofFunction[program.Provides]
}

// ComponentsOfUnits returns the ComponentOf of each unit, or nil if one of them has none.
func ComponentsOfUnits(units []string) (faults []Name) {
	for _, unit := range units {
		faults = append(faults, ComponentOf(addon.OfUnit(unit)))
	}
	if slices.Contains(faults, "") {
		return nil
	}
	return faults
}

// StoppedBy returns the faults that follow when a task or a CPU hangs in the kernel.
func StoppedBy(subject string) []Name {
	if strings.HasPrefix(subject, "CPU ") {
		return []Name{HostNetwork, CRI, Kubelet}
	}
	broken := BrokenBy(addon.OfProcess(subject))
	if broken == Nothing {
		return []Name{Kubelet} // which waits for the pod of the task
	}
	return []Name{broken}
}
