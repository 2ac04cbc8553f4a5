package kubeadm

import (
	"context"
	_ "embed"
	"errors"
	"path/filepath"
	"strings"

	"github.com/grapevine-mesh/grapevine/test/machine"
	"github.com/grapevine-mesh/grapevine/test/need"
)

// virtualAddress is the address of the API in a cluster with Options.VirtualAddresses.
const virtualAddress = "10.77.0.100"

var (
	//go:embed keepalived.conf
	keepalivedConfig string
	//go:embed haproxy.cfg
	haproxyConfig string
)

// installAnnouncers copies keepalived and MetalLB to the nodes. It returns the manifest in MetalLB's module, unchanged.
func (c *Cluster) installAnnouncers(ctx context.Context) (manifest string, err error) {
	repository, err := need.Root()
	if err != nil {
		return "", err
	}
	err = errors.Join(
		runIn(ctx, c.Site.Programs, "tar", "--extract", "--file="+filepath.Join(repository, "bin", "keepalived.tar")),
		c.Site.Install("bin", "metallb-controller", "metallb-speaker"),
	)
	if err != nil {
		return "", err
	}
	return readFromModule(ctx, "metallb", "go.universe.tf/metallb/speaker", "config/manifests/metallb-native.yaml")
}

// startKeepalived lets the workers share the virtual address. HAProxy on each of them forwards to the first API server.
func (c *Cluster) startKeepalived(ctx context.Context) error {
	words := strings.NewReplacer("VIRTUAL_ADDRESS", virtualAddress, "SERVER_ADDRESS", c.Nodes[0].Address)
	return machine.OnEach(c.Nodes[c.controlPlanes:], func(n *machine.Machine) error {
		err := errors.Join(
			n.WriteFile("/etc/keepalived/keepalived.conf", words.Replace(keepalivedConfig)),
			n.WriteFile("/etc/haproxy/haproxy.cfg", words.Replace(haproxyConfig)),
		)
		if err != nil {
			return err
		}
		_, err = n.Type(ctx, "systemctl enable --now haproxy keepalived")
		return err
	})
}
