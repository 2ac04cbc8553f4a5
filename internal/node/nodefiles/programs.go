package nodefiles

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/distro"
)

// Invocation is how a component or a container of a static pod is started.
type Invocation struct {
	Words   []string // such as "--flag=value", "NAME=value" or a script; they may be secret
	Volumes Volumes  // for the paths in Words, and in the files that these name
}

// Invocations returns those of all static pods and running components, and the manifests that cannot be read.
func (f Files) Invocations() (all []Invocation, unreadable []string) {
	for _, m := range f.readManifests() {
		if m.err != nil {
			unreadable = append(unreadable, m.file)
		}
		for i := range m.pod.Spec.Containers {
			c := &m.pod.Spec.Containers[i]
			volumes := m.pod.volumesOf(c)
			words := slices.Concat(c.commandLine(), assignments("", c.variables()), slices.Sorted(maps.Keys(volumes)))
			all = append(all, Invocation{Words: words, Volumes: volumes})
		}
	}
	for _, program := range searchedPrograms {
		for _, c := range f.runningCommands(program) {
			c.flags = maps.Clone(c.flags)
			c.variables = maps.Clone(c.variables)
			delete(c.flags, "bootstrap-kubeconfig") // not used after the node has joined
			maps.DeleteFunc(c.variables, func(name, _ string) bool { return !strings.HasPrefix(name, "ETCD_") })
			all = append(all, Invocation{Words: slices.Concat(assignments("--", c.flags), assignments("", c.variables)), Volumes: c.volumes})
		}
	}
	return all, unreadable
}

// assignments returns "name=value" for each entry that may have a path, in a stable order.
func assignments(prefix string, values map[string]string) []string {
	var words []string
	for name, value := range values {
		if strings.Contains(value, "/") {
			words = append(words, prefix+name+"="+value)
		}
	}
	slices.Sort(words)
	return words
}

// KubeconfigOf returns the kubeconfig with which a component is started, and the volumes for the paths in it. The
// path is empty if that is not known.
func (f Files) KubeconfigOf(program string) (string, Volumes) {
	commands := f.runningCommands(program)
	if len(commands) == 0 {
		commands, _ = f.manifestCommands(program) // the check of the component reports a broken manifest
	}
	for _, c := range commands {
		var config struct {
			ClientConnection struct {
				Kubeconfig string `yaml:"kubeconfig"`
			} `yaml:"clientConnection"`
		}
		content, _ := f.Read(c.onNode(c.flags["config"])) // only a scheduler may have one
		_ = decodeSettings(content, &config)
		if path := c.onNode(cmp.Or(config.ClientConnection.Kubeconfig, c.flags["kubeconfig"])); f.exists(path) {
			return path, c.volumes
		}
	}
	return "", nil
}

// runsControlPlane reports whether an API server, a scheduler or a controller manager is a service or a static pod of this node.
func (f Files) runsControlPlane() bool {
	manifests := f.readManifests()
	return slices.ContainsFunc([]string{"kube-apiserver", "kube-scheduler", "kube-controller-manager"}, func(program string) bool {
		_, isKnown := f.startedWith(program, controlPlaneFlags)
		return isKnown || slices.ContainsFunc(manifests, func(m *manifest) bool { return len(m.commands(program)) > 0 })
	})
}

// ExpectsAPIServer reports whether an installer has set this node up for an API server. StaticPod does not find
// one that is a part of k3s, or whose manifest is missing.
func (f Files) ExpectsAPIServer() bool {
	return slices.ContainsFunc(f.Layouts(), func(l distro.Layout) bool {
		return f.isServer(l) && l.Off[distro.APIServer] == ""
	})
}
