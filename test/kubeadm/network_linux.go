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
	return readFromModule(ctx, "flannel", "github.com/flannel-io/flannel", "Documentation/kube-flannel.yml")
}

// readFromModule returns a file in the module of a program, in the version that a directory in tools requires.
func readFromModule(ctx context.Context, tool, program, file string) (string, error) {
	repository, err := need.Root()
	if err != nil {
		return "", err
	}
	list := exec.CommandContext(ctx, "go", "list", "-f={{.Module.Dir}}", program)
	list.Dir = filepath.Join(repository, "tools", tool)
	dir, err := list.Output()
	if err != nil {
		return "", fmt.Errorf("finding the module of %s: %w", program, err)
	}
	content, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(dir)), file))
	return string(content), err
}
