package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/prometheus/procfs"

	"github.com/grapevine-mesh/grapevine/test/kubeadm"
	"github.com/grapevine-mesh/grapevine/test/machine"
	"github.com/grapevine-mesh/grapevine/test/released"
)

// node has the programs that are compared on one machine.
type node struct {
	name           string
	isControlPlane bool
	current        *target
	released       *target
	exporter       *target
}

func findNode(ctx context.Context, c *kubeadm.Cluster, m *machine.Machine) (*node, error) {
	n := &node{
		name:           m.Name,
		isControlPlane: m == c.Nodes[0],
		current:        newTarget("grapevine", m, 9797),
		released:       newTarget(released.Latest, m, kubeadm.ReleasedWebPort),
		exporter:       newTarget("node_exporter", m, 9100),
	}
	return n, errors.Join(
		n.current.addPods(ctx, c, "kube-system"),
		n.released.addPods(ctx, c, kubeadm.ReleasedNamespace),
		n.exporter.addProcesses("node_exporter.service"),
	)
}

// addPods adds the processes of the pods that a chart has on the machine.
func (t *target) addPods(ctx context.Context, c *kubeadm.Cluster, namespace string) error {
	uids, err := c.Nodes[0].Type(ctx, "kubectl get pods --namespace="+namespace+" --field-selector=spec.nodeName="+t.machine.Name+
		" --selector='app.kubernetes.io/name in (grapevine, grapevine-probe)' --output=jsonpath='{.items[*].metadata.uid}'")
	if err != nil {
		return err
	}
	if len(strings.Fields(uids)) != 2 {
		return fmt.Errorf("%s should have an agent and a probe pod, but has the pods %q", t, uids)
	}
	for uid := range strings.FieldsSeq(uids) {
		// The first part of a UID is the same with each cgroup driver.
		beginning, _, _ := strings.Cut(uid, "-")
		if err := t.addProcesses("pod" + beginning); err != nil {
			return err
		}
	}
	return nil
}

// addProcesses adds the processes of the machine that have this text in the path of their cgroup. Pause containers
// are left out, because those of this cluster are not the real ones.
func (t *target) addProcesses(cgroup string) error {
	all, err := procfs.AllProcs()
	if err != nil {
		return err
	}
	found := slices.DeleteFunc(all, func(p procfs.Proc) bool {
		// A process that cannot be read has ended.
		paths, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", p.PID))
		name, _ := p.Comm()
		isOnMachine := strings.Contains(string(paths), filepath.Base(t.machine.Host.Dir))
		return !isOnMachine || !strings.Contains(string(paths), cgroup) || name == "pause"
	})
	if len(found) == 0 {
		return fmt.Errorf("%s has no process in the cgroup %s", t, cgroup)
	}
	t.processes = append(t.processes, found...)
	return nil
}
