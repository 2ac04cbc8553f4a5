package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/netsim"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/released"
)

// releasedProgram is the latest release, as make bench-agent builds it.
const releasedProgram = "grapevine-" + released.Latest

const podsPerNode = 10

// node is a node of a cluster, with the agents that are measured and what they check.
type node struct {
	dir         string
	plane       *real.ControlPlane
	kubelets    []*real.HollowNode // one for each agent of a mesh; none without root
	host        *real.Host         // of the container runtimes; nil without root
	containerd  *real.Containerd
	dockerd     *real.Dockerd
	dns         nameServer
	dnsAddress  string
	agents      []*real.Agent // of this version
	released    []*real.Agent // of the latest release: the same names, in a mesh of their own
	exporter    *real.Process
	exporterURL string
}

// start starts everything. Call stop also after an error.
func (n *node) start(ctx context.Context, o agentOptions) error {
	programs, err := findPrograms()
	if err != nil {
		return err
	}
	for _, measured := range []string{"grapevine", releasedProgram, "node_exporter"} {
		if err := dropFromCache(programs[measured]); err != nil {
			return err
		}
	}
	n.plane, err = real.StartControlPlane(ctx, real.ControlPlaneOptions{Binaries: filepath.Dir(programs["etcd"]), Dir: n.dir})
	if err != nil {
		return err
	}
	if os.Geteuid() == 0 {
		n.kubelets, err = real.StartHollowNodes(ctx, real.HollowNodesOptions{
			Binary:       programs["kubemark"],
			Dir:          n.dir,
			ControlPlane: n.plane,
			Count:        o.peers + 1,
		})
		if err != nil {
			return err
		}
		if err := n.createPods(ctx); err != nil {
			return err
		}
		if err := n.startRuntimes(ctx); err != nil {
			return err
		}
	}
	if err := n.writeFiles(); err != nil {
		return err
	}
	n.dns, n.dnsAddress, err = startDNS()
	if err != nil {
		return err
	}
	n.released, err = n.startMesh(ctx, programs[releasedProgram], o)
	if err != nil {
		return err
	}
	n.agents, err = n.startMesh(ctx, programs["grapevine"], o)
	if err != nil {
		return err
	}
	return n.startExporter(ctx, programs["node_exporter"])
}

// findPrograms returns the paths of all programs by name.
func findPrograms() (map[string]string, error) {
	programs := map[string]string{}
	for _, name := range []string{
		"etcd", "kube-apiserver", "kube-scheduler", "kube-controller-manager", "kubemark", "grapevine", releasedProgram, "node_exporter",
	} {
		path, err := need.Find(name)
		if err != nil {
			return nil, err
		}
		programs[name] = path
	}
	return programs, nil
}

// createPods gives the checks pods and cluster a system workload to follow.
func (n *node) createPods(ctx context.Context) error {
	replicas := fmt.Sprintf("--replicas=%d", podsPerNode*len(n.kubelets))
	_, err := n.plane.Kubectl(ctx, "", "create", "deployment", "bench", "--namespace=kube-system", "--image="+real.PauseImage, replicas)
	return err
}

// startMesh starts the agents of one version. After an error it returns those that run.
func (n *node) startMesh(ctx context.Context, binary string, o agentOptions) ([]*real.Agent, error) {
	options := real.AgentOptions{
		Binary:    binary,
		Dir:       filepath.Join(n.dir, filepath.Base(binary)),
		Env:       append(os.Environ(), "KUBECONFIG="+n.plane.APIServer.Kubeconfig),
		ExtraArgs: o.agentFlags,
	}
	var agents []*real.Agent
	for i := range o.peers + 1 {
		options.Name = fmt.Sprintf("hollow-%d", i) // as its Node
		options.Config = n.config(i)
		agent, err := real.StartAgent(ctx, options)
		if err != nil {
			return agents, err
		}
		agents = append(agents, agent)
		options.Join = []string{agents[0].Gossip}
	}
	return agents, nil
}

// config returns the addresses of what runs here. The checks find the rest themselves, and send
// nothing to other machines.
func (n *node) config(index int) string {
	etcd := n.plane.Etcd.Members[0]
	api := n.plane.APIServer.URL
	lines := []string{
		"checks:",
		fmt.Sprintf("  etcd: {endpoints: [%q], metrics_urls: [%q]}", etcd.ClientURL, etcd.MetricsURL),
		fmt.Sprintf("  apiserver: {endpoints: [%q]}", api),
		fmt.Sprintf("  scheduler: {endpoints: [%q]}", n.plane.Schedulers[0].URL),
		fmt.Sprintf("  controller-manager: {endpoints: [%q]}", n.plane.ControllerManagers[0].URL),
		fmt.Sprintf("  service: {service_address: %q}", strings.TrimPrefix(api, "https://")),
		fmt.Sprintf("  dns: {resolvers: [%q], cluster_dns: [%q], outside_name: ''}", n.dnsAddress, n.dnsAddress),
		fmt.Sprintf("  certificates: {paths: [%q]}", filepath.Dir(n.plane.APIServer.CAFile)),
		fmt.Sprintf("  textfile: {directory: %q}", n.dir),
		fmt.Sprintf("  custom: {checks: [{name: bench, interval: 30s, script: {path: %q}}]}", n.scriptPath()),
	}
	if len(n.kubelets) > 0 {
		kubelet := n.kubelets[index]
		lines = append(lines,
			fmt.Sprintf("  cri: {sockets: [%q], canary: {mode: always, image: %q, command: [/program, exit, '0']}}", n.containerd.Socket, real.PauseImage),
			fmt.Sprintf("  docker: {socket: %q}", n.dockerd.Socket),
			fmt.Sprintf("  kubelet: {health_url: %q, node_name: %q}", kubelet.URL, kubelet.Name),
			fmt.Sprintf("  pods: {node_name: %q}", kubelet.Name))
	}
	return strings.Join(lines, "\n") + "\n"
}

// startRuntimes starts containerd and Docker on a host.
func (n *node) startRuntimes(ctx context.Context) error {
	containerd, err := need.Find("containerd")
	if err != nil {
		return err
	}
	dockerd, err := need.Find("dockerd")
	if err != nil {
		return err
	}
	n.host, err = netsim.StartHost(ctx)
	if err != nil {
		return err
	}
	n.containerd, err = real.StartContainerd(ctx, real.ContainerdOptions{Binary: containerd, Host: n.host})
	if err != nil {
		return err
	}
	if err := n.containerd.ConfigureNetwork("10.244.0.0/24"); err != nil {
		return err
	}
	n.dockerd, err = real.StartDockerd(ctx, real.DockerdOptions{Binary: dockerd, Host: n.host})
	return err
}

func (n *node) scriptPath() string { return filepath.Join(n.dir, "check.sh") }

// writeFiles writes the files that the checks custom and textfile use.
func (n *node) writeFiles() error {
	return errors.Join(
		os.WriteFile(n.scriptPath(), []byte("#!/bin/sh\necho 'OK | load=1'\n"), 0o700), //nolint:gosec // it is to be run
		os.WriteFile(filepath.Join(n.dir, "bench.prom"), []byte("# TYPE bench_runs counter\nbench_runs 1\n"), 0o600),
	)
}

// dropFromCache removes a program from the page cache, so that the kernel reads it from the disk, as after
// a boot. After a build, it is in the cache in small pieces. Then it needs more memory, and up to half more
// processor time.
func dropFromCache(program string) error {
	file, err := os.Open(program)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	return errors.Join(file.Sync(), unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED))
}

// startExporter starts node_exporter with its default settings.
func (n *node) startExporter(ctx context.Context, binary string) error {
	port, err := real.FreePort()
	if err != nil {
		return err
	}
	address := fmt.Sprintf("127.0.0.1:%d", port)
	n.exporterURL = "http://" + address
	n.exporter = real.NewProcess(real.Command{Name: "node_exporter", Path: binary, Args: []string{"--web.listen-address=" + address}})
	if err := n.exporter.Start(); err != nil {
		return err
	}
	return awaitReady(ctx, http.DefaultClient, n.exporter, n.exporterURL+"/")
}

// stop stops everything that runs. What others depend on is stopped later.
func (n *node) stop() error {
	var errs []error
	if n.exporter != nil {
		errs = append(errs, n.exporter.Stop())
	}
	for _, a := range slices.Concat(n.agents, n.released) {
		errs = append(errs, a.Stop())
	}
	errs = append(errs, n.dns.stop())
	for _, kubelet := range n.kubelets {
		errs = append(errs, kubelet.Stop())
	}
	if n.host != nil {
		errs = append(errs, n.host.Stop())
	}
	if n.plane != nil {
		errs = append(errs, n.plane.Stop())
	}
	return errors.Join(errs...)
}
