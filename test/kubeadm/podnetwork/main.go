// Command podnetwork is a network plugin for test/kubeadm, with a pod on each node. When it starts, it writes the
// configuration for the container runtime, and adds a route to the pods of each other node.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
)

const (
	hostRoot   = "/host" // the root directory of the node
	configPath = hostRoot + "/etc/cni/net.d/10-podnetwork.conflist"
)

// config connects pods by a bridge. The addresses of the node's pods are inserted.
const config = `{"cniVersion": "0.4.0", "name": "podnetwork", "plugins": [
  {"type": "bridge", "bridge": "cni0", "isGateway": true, "hairpinMode": true, "ipam": {
    "type": "host-local", "ranges": [[{"subnet": %q}]], "routes": [{"dst": "0.0.0.0/0"}]}},
  {"type": "portmap", "capabilities": {"portMappings": true}}]}
`

// refreshInterval is how often it looks for new nodes, and for nodes with another address.
const refreshInterval = 10 * time.Second

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	addresses := map[string]string{} // of nodes, by the addresses of their pods
	for ctx.Err() == nil {
		// It cannot reach the API server before kube-proxy has written its rules.
		err := connect(ctx, os.Getenv("NODE_NAME"), addresses)
		if err != nil {
			log.Print(err)
			time.Sleep(time.Second)
			continue
		}
		select {
		case <-ctx.Done():
		case <-time.After(refreshInterval):
		}
	}
}

// connect connects the pods of the node self with those of all others. It repairs nothing that it has done before, as
// that is in addresses: an operator does it by restarting this program.
func connect(ctx context.Context, self string, addresses map[string]string) error {
	nodes, err := listNodes(ctx)
	if err != nil {
		return fmt.Errorf("listing the nodes: %w", err)
	}
	for _, node := range nodes.Items {
		pods := node.Spec.PodCIDR
		address := internalIP(&node)
		switch {
		case pods == "":
			return fmt.Errorf("%s has no addresses for pods yet", node.Name)
		case addresses[pods] == address:
			continue
		case node.Name == self:
			err = os.WriteFile(configPath, fmt.Appendf(nil, config, pods), 0o644)
		default:
			err = changeRoute("replace", pods, address)
		}
		if err != nil {
			return err
		}
		addresses[pods] = address
	}
	return disconnectDeleted(nodes.Items, addresses)
}

// disconnectDeleted removes the routes to the pods of nodes that no longer exist, as flannel does.
func disconnectDeleted(nodes []corev1.Node, addresses map[string]string) error {
	for pods, address := range addresses {
		if slices.ContainsFunc(nodes, func(n corev1.Node) bool { return n.Spec.PodCIDR == pods }) {
			continue
		}
		if err := changeRoute("flush", pods, address); err != nil {
			return err
		}
		delete(addresses, pods)
	}
	return nil
}

// changeRoute runs ip route with the programs of this node, since the image has none.
func changeRoute(verb, pods, address string) error {
	cmd := exec.Command("/bin/ip", "route", verb, pods, "via", address)
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Chroot: hostRoot}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("changing the route to the pods of %s: %w: %s", address, err, out)
	}
	return nil
}

func listNodes(ctx context.Context) (*corev1.NodeList, error) {
	config, err := rest.InClusterConfig()
	if err != nil {
		return nil, err
	}
	client, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, err
	}
	client.Timeout = 5 * time.Second
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, config.Host+"/api/v1/nodes", nil)
	if err != nil {
		return nil, err
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the API server answers %s", response.Status)
	}
	nodes := &corev1.NodeList{}
	return nodes, json.NewDecoder(response.Body).Decode(nodes)
}

func internalIP(node *corev1.Node) string {
	for _, address := range node.Status.Addresses {
		if address.Type == corev1.NodeInternalIP {
			return address.Address
		}
	}
	return ""
}
