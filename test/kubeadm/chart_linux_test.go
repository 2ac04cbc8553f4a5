package kubeadm

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/test/machine"
	"github.com/grapevine-mesh/grapevine/test/need"
)

// testChart installs the chart of a release in a cluster that has no access to the internet, and removes it.
func (c *Cluster) testChart(t *testing.T, r release) {
	c.loadImage(t, r)
	c.helm(t, r, chartCommand(t, "helm install"))
	machine.AwaitHealthy(t, c.Nodes)
	c.ExpectVersion(t, r.version)
	machine.ExpectNoComplaints(t, c.Nodes, 30*time.Second)
	c.removeChart(t)
}

// testChartUpgrade upgrades the agents of a cluster whose administrator has set values, and goes back.
func (c *Cluster) testChartUpgrade(t *testing.T, older, current release) {
	c.loadImage(t, older)
	c.loadImage(t, current)
	values := "args: [--log.level=debug]\nresources: {requests: {cpu: 20m}}" + watchConfig
	if err := os.WriteFile(filepath.Join(older.dir, "my.yaml"), []byte(values), 0o600); err != nil {
		t.Fatal(err)
	}
	c.helm(t, older, chartCommand(t, "helm install")+" --values my.yaml")
	machine.AwaitHealthy(t, c.Nodes)
	c.ExpectVersion(t, older.version)

	w := newWatch(t, c.Nodes)
	past := w.makeHistory(c.Node("node-1"))
	machine.AwaitHealthy(t, c.Nodes)
	settings := c.readSettings(t)
	expectSame := func(version string) {
		t.Helper()
		c.typeOnServer(t, awaitRollout)
		machine.AwaitHealthy(t, c.Nodes)
		c.ExpectVersion(t, version)
		w.expectHistory(past)
		if now := c.readSettings(t); now != settings {
			t.Errorf("with %s, the settings of the agents were %s, and are %s", version, settings, now)
		}
	}
	w.during(oneByOne, func() {
		c.helm(t, current, documentedCommand(t, "docs/helm.md", "helm upgrade"))
		expectSame(current.version)
	})
	w.during(oneByOne, func() {
		c.helm(t, current, documentedCommand(t, "docs/compatibility.md", "helm rollback"))
		expectSame(older.version)
	})
	c.removeChart(t)
}

// loadImage loads the image on all nodes, as for air-gapped clusters.
func (c *Cluster) loadImage(t *testing.T, r release) {
	t.Helper()
	command := r.command(documentedCommand(t, "docs/install.md", "ctr -n k8s.io images import"))
	file := filepath.Base(strings.Fields(command)[5])
	err := machine.OnEach(c.Nodes, func(n *machine.Machine) error {
		if err := r.copyTo(n, file); err != nil {
			return err
		}
		_, err := n.Type(t.Context(), command+" && rm "+file)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// helm runs a documented command in the directory of a release.
func (c *Cluster) helm(t *testing.T, r release, documented string) {
	t.Helper()
	if err := c.runAsAdministrator(t.Context(), "cd "+r.dir+"\n"+r.command(documented)); err != nil {
		t.Fatal(err)
	}
}

// chartCommand returns a documented command for the chart in the repository, with the chart of the release.
func chartCommand(t *testing.T, beginning string) string {
	t.Helper()
	command := documentedCommand(t, "docs/helm.md", beginning)
	return strings.Replace(command, "deploy/helm/grapevine", "grapevine-*.tgz", 1) + " --wait"
}

// removeChart removes the chart, and what it leaves on the nodes.
func (c *Cluster) removeChart(t *testing.T) {
	t.Helper()
	if err := c.UninstallGrapevine(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.typeOnServer(t, "kubectl -n kube-system wait pods -l 'app.kubernetes.io/name in (grapevine, grapevine-probe)' --for=delete --timeout=5m")
	c.typeOnEach(t, "rm -r /var/lib/grapevine")
}

// readSettings returns what an upgrade must keep: the key, and the values of the administrator.
func (c *Cluster) readSettings(t *testing.T) string {
	t.Helper()
	return c.typeOnServer(t, `kubectl -n kube-system get secret grapevine -o jsonpath='{.data}'
		kubectl -n kube-system get daemonset grapevine -o jsonpath='{.spec.template.spec.containers[0].resources}'
		kubectl -n kube-system get daemonset grapevine -o json | grep -e --log.level
		kubectl -n kube-system get configmap grapevine -o yaml | grep -A2 -e file_age -e wal_fsync`)
}

// documentedCommand returns the first command in a file of the documentation that begins like this.
func documentedCommand(t *testing.T, file, beginning string) string {
	t.Helper()
	command, err := findCommand(file, beginning)
	if err != nil {
		t.Fatal(err)
	}
	return command
}

// documentedBlock returns all commands of the block in which the command is that documentedCommand returns.
func documentedBlock(t *testing.T, file, beginning string) (commands []string) {
	t.Helper()
	first := documentedCommand(t, file, beginning)
	repository, err := need.Root()
	if err != nil {
		t.Fatal(err)
	}
	docs, err := os.ReadFile(filepath.Join(repository, file))
	if err != nil {
		t.Fatal(err)
	}
	for block := range strings.SplitSeq(string(docs), "\n\n") {
		if strings.Contains(block, "    "+first) {
			for line := range strings.Lines(block) {
				commands = append(commands, strings.TrimSpace(line))
			}
			break
		}
	}
	return commands
}
