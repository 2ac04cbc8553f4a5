package nodefiles

import (
	"fmt"
	"slices"
	"sync"

	"github.com/grapevine-mesh/grapevine/internal/distro"
)

// KubeconfigPaths are the kubeconfigs that exist on a node.
type KubeconfigPaths struct {
	Component []string // of one component of the control plane
	Kubelet   []string
	Admin     []string // of administrators
}

// Kubeconfigs finds the kubeconfigs on this node. component is "kube-scheduler",
// "kube-controller-manager" or empty.
func (f Files) Kubeconfigs(component string) KubeconfigPaths {
	var found KubeconfigPaths
	if path := f.kubeletFlags()["kubeconfig"]; f.exists(path) {
		found.Kubelet = append(found.Kubelet, path)
	}
	for _, layout := range f.Layouts() {
		if path := layout.Kubeconfig(distro.Program(component)); f.exists(path) {
			found.Component = append(found.Component, path)
		}
		if f.exists(layout.Kubelet) && !slices.Contains(found.Kubelet, layout.Kubelet) {
			found.Kubelet = append(found.Kubelet, layout.Kubelet)
		}
		if f.exists(layout.Admin) {
			found.Admin = append(found.Admin, layout.Admin)
		}
	}
	return found
}

// HasKubelet returns nil if there is a kubelet on this node. Otherwise the error wraps ErrAbsent, or is a *HangError.
func (f Files) HasKubelet() error {
	f, missed := f.Track()
	hasKubeconfig, hasConfig := f.findKubeletFiles()
	if hasKubeconfig || hasConfig {
		return nil
	}
	if err := turnedOff(f.Layouts(), distro.Kubelet); err != nil {
		return err
	}
	return missed.Or(fmt.Errorf("a kubelet is %w: no configuration of one was found", ErrAbsent))
}

// Standalone reports whether the kubelet of this node runs without a cluster, as on the
// hosts of an external etcd.
func (f Files) Standalone() bool {
	f, missed := f.Track()
	hasKubeconfig, hasConfig := f.findKubeletFiles()
	return !hasKubeconfig && hasConfig && missed.Needed() == nil
}

// findKubeletFiles reports which files a kubelet has on this node.
func (f Files) findKubeletFiles() (hasKubeconfig, hasConfig bool) {
	flags := f.kubeletFlags()
	layouts := sync.OnceValue(f.Layouts)
	hasKubeconfig = f.exists(flags["kubeconfig"]) || slices.ContainsFunc(layouts(), func(l distro.Layout) bool { return f.exists(l.Kubelet) })
	hasConfig = len(f.kubeletConfigs(flags, layouts)) > 0
	return hasKubeconfig, hasConfig
}
