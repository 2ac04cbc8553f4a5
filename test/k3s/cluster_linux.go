// Package k3s runs clusters as k3s makes them, on machines of test/machine: with the services, files, ports, flags and
// certificates of k3s. The real Kubernetes, containerd, kine and etcd run there, started by the program in test/k3s/k3s.
//
// What k3s has and these clusters do not: its cloud controller, the network policies, and the pods besides CoreDNS.
package k3s

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/grapevine-mesh/grapevine/test/machine"
	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/real"
)

const (
	defaultDataDir = "/var/lib/rancher/k3s"
	imagesDir      = "share/k3s-images" // in /usr of the machines
)

var (
	//go:embed k3s.service
	unit string
	//go:embed workload.yaml
	workload string
)

// Node is a machine with k3s.
type Node struct {
	*machine.Machine
	Service string // k3s or k3s-agent
}

// Cluster has one server, and perhaps workers.
type Cluster struct {
	Nodes []*Node // the server is the first

	options Options
	token   string
}

// Machines returns those of all nodes; the server is the first.
func (c *Cluster) Machines() []*machine.Machine {
	var machines []*machine.Machine
	for _, n := range c.Nodes {
		machines = append(machines, n.Machine)
	}
	return machines
}

// Options say how the server of a cluster is configured.
type Options struct {
	Workers int
	Etcd    bool   // otherwise it uses SQLite
	DataDir string // empty: the default of k3s
}

// Site has clusters that do not know each other.
type Site struct {
	Clusters []*Cluster
	machines *machine.Site
}

// Start returns when the nodes of all clusters are ready.
func Start(ctx context.Context, clusters ...Options) (*Site, error) {
	var names []string
	for i, o := range clusters {
		names = append(names, fmt.Sprintf("server-%d", i+1))
		for worker := range o.Workers {
			names = append(names, fmt.Sprintf("worker-%d-%d", i+1, worker+1))
		}
	}
	machines, err := machine.StartSite(ctx, names...)
	if err != nil {
		return nil, err
	}
	s := &Site{machines: machines}
	rest := machines.Machines
	for i, o := range clusters {
		c := &Cluster{options: o, token: fmt.Sprintf("secret-%d", i+1)}
		for _, m := range rest[:1+o.Workers] {
			c.Nodes = append(c.Nodes, &Node{Machine: m, Service: "k3s-agent"})
		}
		c.Nodes[0].Service = "k3s"
		s.Clusters = append(s.Clusters, c)
		rest = rest[1+o.Workers:]
	}
	if err := s.start(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("starting k3s: %w", err), s.Stop())
	}
	return s, nil
}

// Stop ends all clusters and removes their files.
func (s *Site) Stop() error { return s.machines.Stop() }

func (s *Site) start(ctx context.Context) error {
	err := errors.Join(
		s.machines.Install("local/bin", "k3s", "grapevine"),
		s.machines.Install("libexec/k3s", "kube", "kine", "etcd", "crictl"),
		s.writeImages(ctx),
	)
	if err != nil {
		return err
	}
	for _, link := range []string{"kubectl", "crictl"} { // as the installer of k3s creates them
		if err := os.Symlink("k3s", filepath.Join(s.machines.Programs, "local/bin", link)); err != nil {
			return err
		}
	}
	if err := s.machines.Boot(ctx, machine.System{Ready: "systemctl list-units"}); err != nil {
		return err
	}
	for _, c := range s.Clusters {
		if err := c.install(ctx); err != nil {
			return err
		}
	}
	return nil
}

// writeImages writes the images that the nodes need, since they reach no registry.
func (s *Site) writeImages(ctx context.Context) error {
	dir := filepath.Join(s.machines.Programs, imagesDir)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	pause, err := real.StaticProgram(ctx)
	if err != nil {
		return err
	}
	if _, err := real.WriteImage(pause, dir, "docker.io/rancher/mirrored-pause:3.6"); err != nil {
		return err
	}
	path, err := need.Find("coredns")
	if err != nil {
		return err
	}
	coredns, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	_, err = real.WriteImage(coredns, dir, "docker.io/rancher/mirrored-coredns-coredns:1.13.1")
	return err
}

// install does what the installer of k3s does, with the images of an installation without internet access.
func (c *Cluster) install(ctx context.Context) error {
	server := c.Nodes[0]
	dataDir := defaultDataDir
	if c.options.DataDir != "" {
		dataDir = c.options.DataDir
	}
	config := fmt.Sprintf("cluster-init: %v\ndata-dir: %s\n", c.options.Etcd, dataDir)
	err := errors.Join(
		server.WriteFile("/etc/rancher/k3s/config.yaml", config),
		server.WriteFile(dataDir+"/server/manifests/workload.yaml", workload),
		server.installService(ctx, dataDir, "notify", "server", "K3S_TOKEN="+c.token+"\n"),
	)
	if err != nil {
		return err
	}
	for _, worker := range c.Nodes[1:] {
		variables := "K3S_TOKEN=" + c.token + "\nK3S_URL=https://" + server.Address + ":6443\n"
		if err := worker.installService(ctx, defaultDataDir, "exec", "agent", variables); err != nil {
			return err
		}
	}
	_, err = server.Type(ctx, fmt.Sprintf(`until [ $(k3s kubectl get nodes --output=name | wc -l) = %d ]; do sleep 0.5; done
		k3s kubectl wait nodes --all --for=condition=Ready --timeout=5m &&
		k3s kubectl -n kube-system rollout status deployment/coredns --timeout=5m &&
		k3s kubectl rollout status daemonset/workload --timeout=5m`, len(c.Nodes)))
	return err
}

// installService starts k3s as a service, and returns when systemd says that it runs.
func (n *Node) installService(ctx context.Context, dataDir, kind, command, variables string) error {
	words := strings.NewReplacer("TYPE", kind, "SERVICE", n.Service, "COMMAND", command)
	file := "/etc/systemd/system/" + n.Service + ".service"
	err := errors.Join(n.WriteFile(file, words.Replace(unit)), n.WriteFile(file+".env", variables))
	if err != nil {
		return err
	}
	_, err = n.Type(ctx, fmt.Sprintf(`mkdir -p %[1]s/agent/images && cp /usr/%[2]s/*.tar %[1]s/agent/images &&
		systemctl enable --now %[3]s || { journalctl --no-pager -u %[3]s -n 30; false; }`, dataDir, imagesDir, n.Service))
	return err
}
