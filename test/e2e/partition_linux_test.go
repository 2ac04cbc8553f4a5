package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/netsim"
	"github.com/grapevine-mesh/grapevine/test/real"
)

// meshPort is the port of the gossip between agents.
const meshPort = 7996

// TestPartition starts agents on five hosts as the README does, and separates two of the
// hosts from the others: first only the port of the gossip, then everything.
func TestPartition(t *testing.T) {
	t.Parallel()
	network := netsim.NeedHosts(t, netsim.HostsOptions{Count: 5})
	var hosts []*netsim.Host
	for i := 1; i <= 5; i++ {
		hosts = append(hosts, network.Host(i))
	}
	startMesh(t, hosts)
	smallSide := hosts[:2]
	largeSide := hosts[2:]

	expectSides(t, "five hosts are one mesh", hosts)
	gossip := func(frame []byte) bool {
		return netsim.UDPTo(meshPort)(frame) || netsim.TCPTo(meshPort)(frame)
	}
	network.Separate(netsim.Link{Drop: gossip}, smallSide...)
	time.Sleep(30 * time.Second) // until the gossip reports the others as failed
	expectSides(t, "without the gossip, they still are", hosts)

	network.Separate(netsim.Link{Cut: true}, smallSide...)
	expectSides(t, "the network is partitioned", smallSide, largeSide)
	program := need.Program(t, "grapevine")
	poll.Until(t, "status names the partition", func(context.Context) error {
		const cause = "CAUSE: The network is partitioned: 2 nodes on this side, 3 on the other"
		out, err := hosts[0].Command(program, "status").CombinedOutput()
		if err == nil {
			return fmt.Errorf("grapevine status exits with 0: %s", out)
		}
		if !strings.Contains(string(out), cause) {
			return fmt.Errorf("grapevine status: %w: %s", err, out)
		}
		return nil
	})
	network.Heal()
	expectSides(t, "five hosts are one mesh again", hosts)

	moveHost(t, hosts)
}

// startMesh starts an agent on each host.
func startMesh(t *testing.T, hosts []*netsim.Host) {
	t.Helper()
	program := need.Program(t, "grapevine")
	keyFile := filepath.Join(t.TempDir(), "mesh.key")
	key, _ := grapevine(t, "keygen")
	if err := os.WriteFile(keyFile, []byte(key), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, host := range hosts {
		agent := real.NewProcess(real.Command{
			Name: host.Name,
			Path: program,
			Args: []string{
				"agent",
				"--node.name=" + host.Name,
				"--storage.path=" + t.TempDir(),
				"--mesh.key-file=" + keyFile,
				"--mesh.join=" + hosts[0].Addr.String(),
				"--collector.disable-defaults",
				"--collector.mesh",
			},
			In: host,
		})
		if err := agent.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := agent.Stop(); err != nil {
				t.Error(err)
			}
			if strings.Contains(agent.Log(), strings.TrimSpace(key)) {
				t.Errorf("the log of %s contains the key", host.Name)
			}
			if t.Failed() {
				t.Logf("log of %s:\n%s", host.Name, agent.Log())
			}
		})
	}
}

// expectSides waits until each agent reaches the hosts on its own side of the partition,
// and reports those on the other side as lost.
func expectSides(t *testing.T, what string, sides ...[]*netsim.Host) {
	t.Helper()
	poll.Until(t, what, func(ctx context.Context) error {
		for i, side := range sides {
			var otherSide []string
			if len(sides) == 2 {
				otherSide = hostNames(sides[1-i])
			}
			for _, host := range side {
				status, err := queryStatus(ctx, host)
				if err != nil {
					return fmt.Errorf("querying the agent of %s: %w", host.Name, err)
				}
				partition := status.Partition
				if !slices.Equal(partition.Reached, hostNames(side)) || !slices.Equal(partition.OtherSide, otherSide) {
					return fmt.Errorf("%s reports %+v", host.Name, partition)
				}
			}
		}
		return nil
	})
}

func hostNames(hosts []*netsim.Host) []string {
	var names []string
	for _, host := range hosts {
		names = append(names, host.Name)
	}
	return names
}

// queryStatus asks the agent of a host for its status, from that host.
func queryStatus(ctx context.Context, host *netsim.Host) (diagnosis.Status, error) {
	var status diagnosis.Status
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: host.Dial}}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://127.0.0.1:9797/api/v1/status", nil)
	if err != nil {
		return status, err
	}
	resp, err := client.Do(req)
	if err != nil {
		return status, err
	}
	defer func() { _ = resp.Body.Close() }()
	return status, json.NewDecoder(resp.Body).Decode(&status)
}

// moveHost gives the last host another address. For a while, its only address is that of a
// bridge for containers, which its agent must not announce.
func moveHost(t *testing.T, hosts []*netsim.Host) {
	t.Helper()
	const newAddress = "10.77.0.77"
	moved := hosts[len(hosts)-1]
	configure := func(host *netsim.Host, args ...string) {
		t.Helper()
		if err := host.IP(args...); err != nil {
			t.Fatal(err)
		}
	}
	configure(moved, "link", "add", "docker0", "type", "bridge")
	configure(moved, "address", "add", "172.17.0.1/16", "dev", "docker0")
	configure(moved, "link", "set", "docker0", "up")
	configure(moved, "address", "del", moved.Addr.String()+"/24", "dev", "eth0")
	time.Sleep(15 * time.Second) // in which the agent looks for another address
	configure(moved, "address", "add", newAddress+"/24", "dev", "eth0")
	for _, host := range hosts[:len(hosts)-1] {
		configure(host, "neighbour", "replace", newAddress, "lladdr", netsim.MAC(len(hosts)).String(), "dev", "eth0")
	}
	poll.Until(t, "the moved host is up at its new address", func(ctx context.Context) error {
		status, err := queryStatus(ctx, hosts[0])
		if err != nil {
			return err
		}
		for _, node := range status.Nodes {
			if node.Node == moved.Name && node.Up && slices.Contains(node.Addresses, newAddress) {
				return nil
			}
		}
		return fmt.Errorf("the nodes are %+v", status.Nodes)
	})
}
