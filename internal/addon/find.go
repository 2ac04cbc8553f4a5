package addon

import (
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/distro"
)

// MaxProcessName is the length in bytes to which the kernel cuts the name of a process.
const MaxProcessName = 15

// ambiguousProcess is what the kernel leaves of kube-controller-manager, and of Calico's kube-controllers.
const ambiguousProcess = "kube-controller"

var (
	known = slices.Concat(core, All)
	// Unknown stands for all other programs, so that no result is nil. It provides Nothing.
	Unknown = &Addon{}
)

// CutByKernel returns the name of a process as the kernel has it.
func CutByKernel(process string) string { return process[:min(len(process), MaxProcessName)] }

// OfProcess returns the program of a process, whose name the kernel may have cut.
func OfProcess(name string) *Addon {
	if name == ambiguousProcess {
		return Unknown
	}
	isIt := func(process string) bool {
		return name == process || name == CutByKernel(process)
	}
	return find(name, func(a *Addon) bool { return slices.ContainsFunc(a.Processes, isIt) })
}

// OfUnit returns the program of a unit of systemd, such as etcd.service, etcd@1.service or docker.socket.
func OfUnit(unit string) *Addon {
	name := strings.TrimSuffix(strings.TrimSuffix(unit, ".service"), ".socket")
	name, _, _ = strings.Cut(name, "@")
	return find(name, func(a *Addon) bool { return a.hasUnit(name) })
}

// OfPod returns the program of a system pod.
func OfPod(pod Pod) *Addon {
	if program := OfImages(pod); program != Unknown {
		return program
	}
	program := ofPodName(pod)
	if program == kubeRouter && isOnlyFirewall(pod.Args) {
		return kubeRouterFirewall
	}
	return program
}

// OfImages returns the program that the images and arguments of a pod identify, whatever its name and namespace are.
func OfImages(pod Pod) *Addon {
	return first(func(a *Addon) bool {
		isItsArg := func(arg string) bool { return strings.HasPrefix(strings.ToLower(arg), a.ImageArg) }
		hasArg := a.ImageArg == "" || slices.ContainsFunc(pod.Args, isItsArg)
		return hasArg && slices.ContainsFunc(pod.Images, a.hasImage)
	})
}

// hasImage accepts any registry, tag and digest.
func (a *Addon) hasImage(image string) bool {
	repository, _, _ := strings.Cut(image, "@")
	if tag := strings.LastIndex(repository, ":"); tag > strings.LastIndex(repository, "/") {
		repository = repository[:tag]
	}
	return slices.ContainsFunc(a.Images, func(end string) bool {
		before, hasEnd := strings.CutSuffix(repository, end)
		isWhole := before == "" || strings.HasSuffix(before, "/")
		return hasEnd && isWhole
	})
}

func ofPodName(pod Pod) *Addon {
	if name, isStatic := pod.staticName(); isStatic {
		name = usualName(name)
		if a := first(func(a *Addon) bool { return slices.Contains(a.StaticPods, name) }); a != Unknown {
			return a
		}
	}
	for _, workload := range pod.workloads() {
		name := usualName(workload)
		if a := first(func(a *Addon) bool { return slices.Contains(a.Workloads, name) }); a != Unknown {
			return a
		}
	}
	return first(func(a *Addon) bool { return slices.Contains(a.Apps, pod.App) })
}

// Named returns the program that a workload, a unit or a file is named after. The name has no suffix.
func Named(name string) *Addon {
	usual := usualName(name)
	return find(name, func(a *Addon) bool {
		return slices.Contains(slices.Concat(a.Workloads, a.StaticPods, a.Operators), usual) || a.hasUnit(usual)
	})
}

func (a *Addon) hasUnit(name string) bool {
	return slices.Contains(a.Units, name) || slices.Contains(a.Processes, name)
}

// find returns the main program of an installation's process or unit of that name, or else the first that matches.
func find(name string, matches func(*Addon) bool) *Addon {
	for _, d := range distro.All {
		if program, isOwn := d.Processes[name]; isOwn {
			return first(func(a *Addon) bool { return a.Name == string(program) })
		}
	}
	return first(matches)
}

func first(matches func(*Addon) bool) *Addon {
	if i := slices.IndexFunc(known, matches); i >= 0 {
		return known[i]
	}
	return Unknown
}

// usualName removes a version from a name, and replaces a name that an installation has chosen.
func usualName(name string) string {
	name = versionSuffix.ReplaceAllString(name, "")
	for _, d := range distro.All {
		if usual, isAlias := d.Aliases[name]; isAlias {
			return usual
		}
	}
	return name
}
