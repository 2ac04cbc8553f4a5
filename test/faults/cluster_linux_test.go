package faults

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/test/kubeadm"
	"github.com/grapevine-mesh/grapevine/test/machine"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// agentURL is the address of the agent on its own node.
const agentURL = "http://127.0.0.1:9797"

// values is the argument of helm for the values of the chart.
const values = "--values=test/faults/values.yaml"

// cluster is one of kubeadm, with three control plane nodes behind a balancer and three workers. An agent runs on each
// of them, and Docker on node-3. Some disks can break.
type cluster struct {
	*kubeadm.Cluster

	etcdDisk   *real.SlowDisk // of cp-1
	fileServer *real.SlowDisk // of node-2, as a server of files would have it
	test       *testing.T     // the whole run
	values     string         // the argument of helm for the values of the chart
	functions  string         // further functions of the shell for scripts

	clients  map[string]*http.Client // by node; they connect from there
	first    string                  // the first node with a control plane
	observer string                  // the node that Prometheus scrapes. Few faults affect it

	smokeDisturbed time.Time // the end of the last fault that has disturbed the smoke tests; zero: there was none
}

// startCluster starts disks in memory, so that they are only as slow as a fault makes them, and then the cluster.
func startCluster(t *testing.T) *cluster {
	memory, err := os.MkdirTemp("/dev/shm", "grapevine-faults-") //nolint:usetesting // t.TempDir is on a disk
	try.Must(t, err)
	t.Cleanup(func() { try.Must(t, os.RemoveAll(memory)) })
	c := &cluster{test: t, values: values}
	c.etcdDisk = startSlowDisk(t, memory)
	c.fileServer = startSlowDisk(t, memory)
	disks := map[string]map[string]string{
		"cp-1":   {"/var/lib/etcd": c.etcdDisk.Dir},
		"cp-2":   {"/var/lib/etcd": startLoopDisk(t, memory, 1<<30)},
		"cp-3":   {"/var/lib/etcd": startLoopDisk(t, memory, 1<<30)},
		"node-2": {"/var/lib/containerd": startLoopDisk(t, memory, 2<<30), "/srv/files": c.fileServer.Dir},
	}
	c.Cluster = kubeadm.NeedCluster(t, kubeadm.Options{
		ControlPlanes: 3, Workers: 3, Programs: []string{"grapevine-skew", "chronyd", "chronyc"}, Disks: disks,
	})
	c.watch(c.Nodes, "node-3")
	try.Must(t, c.startDocker(t.Context()))
	try.Must(t, c.InstallGrapevine(t.Context(), values))
	machine.AwaitHealthy(t, c.Nodes)
	return c
}

// watch selects the nodes whose answers are recorded.
func (c *cluster) watch(nodes []*machine.Machine, observer string) {
	c.first = nodes[0].Name
	c.observer = observer
	c.clients = map[string]*http.Client{}
	for _, n := range nodes {
		transport := &http.Transport{DialContext: n.Host.Dial, DisableKeepAlives: true} // faults may break connections
		c.clients[n.Name] = &http.Client{Transport: transport}
	}
}

func startSlowDisk(t *testing.T, dir string) *real.SlowDisk {
	disk, err := real.StartSlowDisk(dir)
	try.Must(t, err)
	t.Cleanup(func() { try.Must(t, disk.Stop()) })
	return disk
}

// startLoopDisk returns the directory of a disk that can be full.
func startLoopDisk(t *testing.T, dir string, size int64) string {
	disk, err := real.StartLoopDisk(dir, size)
	try.Must(t, err)
	t.Cleanup(func() { try.Must(t, disk.Stop()) })
	return disk.Dir
}

// startDocker starts Docker on node-3, with a runtime that fails while the file /etc/docker/fault exists.
func (c *cluster) startDocker(ctx context.Context) error {
	const script = `mkdir -p /etc/docker
cat >/etc/docker/runc <<'END'
#!/bin/sh
if [ -e /etc/docker/fault ]; then
	echo 'runc: cannot allocate memory' >&2
	exit 1
fi
exec runc "$@"
END
chmod +x /etc/docker/runc
cat >/etc/docker/daemon.json <<'END'
{"bridge": "none", "iptables": false, "default-runtime": "tested", "runtimes": {"tested": {"path": "/etc/docker/runc"}}}
END
groupadd --force docker
systemctl start docker`
	_, err := c.Node("node-3").Type(ctx, script)
	return err
}

// forward returns an address in the network of this program at which the agent of a node answers.
func (c *cluster) forward(t *testing.T, node string) string {
	target, err := url.Parse(agentURL)
	try.Must(t, err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.Transport = c.clients[node].Transport
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)
	return server.URL
}
