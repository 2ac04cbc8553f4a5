package kubeadm

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/grapevine-mesh/grapevine/test/need"
)

var (
	//go:embed podnetwork.yaml
	podNetworkManifest string
	//go:embed flannel-cni.sh
	flannelCNI []byte
)

// Network says how pods and Services are connected.
type Network struct {
	proxyMode string // of kube-proxy
	// install copies the programs of the plugin to the nodes, and returns its manifest.
	install func(*Cluster, context.Context) (manifest string, err error)
}

var (
	// Routed has a route to the pods of each node, and kube-proxy in iptables mode.
	Routed = &Network{proxyMode: "iptables", install: (*Cluster).installPodNetwork}
	// Flannel has flannel with VXLAN, and kube-proxy in nftables mode.
	Flannel = &Network{proxyMode: "nftables", install: (*Cluster).installFlannel}
)

func (c *Cluster) installPodNetwork(context.Context) (manifest string, err error) {
	return podNetworkManifest, c.Site.Install("bin", "podnetwork")
}

// installFlannel returns the manifest in flannel's module, unchanged.
func (c *Cluster) installFlannel(ctx context.Context) (manifest string, err error) {
	if err := c.Site.Install("bin", "flanneld", "flannel-install-conf"); err != nil {
		return "", err
	}
	if err := os.WriteFile(filepath.Join(c.Site.Programs, "bin", "flannel-cni"), flannelCNI, 0o755); err != nil {
		return "", err
	}
	repository, err := need.Root()
	if err != nil {
		return "", err
	}
	list := exec.CommandContext(ctx, "go", "list", "-f={{.Dir}}", "github.com/flannel-io/flannel")
	list.Dir = filepath.Join(repository, "tools", "flannel")
	module, err := list.Output()
	if err != nil {
		return "", fmt.Errorf("finding the module of flannel: %w", err)
	}
	content, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(module)), "Documentation", "kube-flannel.yml"))
	return string(content), err
}
