package k3s

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/advice"
	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/test/judge"
	"github.com/grapevine-mesh/grapevine/test/machine"
	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/try"
)

var (
	healthyFor = flag.Duration("healthy", time.Minute, "how long healthy clusters are watched")
	patience   = flag.Duration("patience", 3*time.Minute, "how long a fault is held if its reason is not shown")
	records    = flag.Bool("record", false, "write the status and the logs of each fault to testdata")
)

const (
	// holdTime is how long a fault is still watched when its reason is shown.
	holdTime = 20 * time.Second
	// commandTimeout is how long a printed command may take before it counts as one that blocks.
	commandTimeout = time.Minute
	// maxSteps is how many of the printed steps are followed.
	maxSteps = 3
)

func TestK3s(t *testing.T) {
	need.Target(t, "k3s", "k3s", "runc", "containerd-shim-runc-v2", "iptables", "dnsmasq", "dbus-daemon", "systemctl")
	t.Run("sqlite", func(t *testing.T) { testCluster(t, Options{Servers: 1, Agents: 1}, withSQLite) })
	t.Run("etcd", func(t *testing.T) { testCluster(t, Options{Servers: 3, Agents: 1}, withEtcd) })
}

func testCluster(t *testing.T, o Options, scenarios []scenario) {
	c, err := Start(t.Context(), o)
	try.Must(t, err)
	t.Cleanup(func() { try.Must(t, c.Stop()) })
	try.Must(t, c.InstallGrapevine(t.Context()))
	c.awaitHealthy(t)
	t.Run("healthy", c.testHealthy)
	t.Run("restart", c.testRestart)
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) { c.testFault(t, s) })
	}
}

// awaitHealthy also waits until no node counts as starting up, which excuses its problems.
func (c *Cluster) awaitHealthy(t *testing.T) {
	t.Helper()
	machine.AwaitHealthy(t, c.Machines())
	c.Nodes[0].Await(t, "that all nodes have started", func(s *diagnosis.Status) bool {
		return !slices.ContainsFunc(s.Nodes, func(n diagnosis.Node) bool { return n.Maintenance != "" })
	})
}

func (c *Cluster) testHealthy(t *testing.T) {
	first, last := c.Nodes[0], c.Nodes[len(c.Nodes)-1]
	if c.options.Servers == 1 {
		first.expectChecks(t, "etcd")
	} else {
		first.expectChecks(t)
	}
	last.expectChecks(t, "cluster", "controller-manager", "etcd", "scheduler")
	machine.ExpectNoComplaints(t, c.Machines(), *healthyFor)

	status, err := last.Status(t.Context())
	try.Must(t, err)
	answer, _ := last.Type(t.Context(), "grapevine can-stop "+last.Name) // it may have the only DNS server
	if strings.Contains(status.Coverage.Text, "etcd") || strings.Contains(answer, "no agent has found") {
		t.Errorf("something is missed that the cluster has or does not need:\n%s\n%s", status.Coverage.Text, answer)
	}
}

// testRestart holds that what k3s writes at each start is neither a change nor a difference.
func (c *Cluster) testRestart(t *testing.T) {
	first, last := c.Nodes[0], c.Nodes[len(c.Nodes)-1]
	began := time.Now()
	try.Must(t, machine.TypeOnEach(t.Context(), []*machine.Machine{first.Machine}, "systemctl restart k3s"))
	try.Must(t, machine.TypeOnEach(t.Context(), []*machine.Machine{last.Machine}, "systemctl restart k3s-agent"))
	time.Sleep(holdTime) // until the agents have read the files again
	c.awaitHealthy(t)
	for _, command := range []string{fmt.Sprintf("grapevine changes --since=%.0fs", time.Since(began).Seconds()), "grapevine differences"} {
		output, err := first.Type(t.Context(), command)
		try.Must(t, err)
		if strings.Contains(output, "/var/lib/rancher") {
			t.Errorf("%s:\n%s", command, output)
		}
	}
}

// neverOn are the checks that have nothing to do here: nobody has configured them, or the machines have no Docker and
// no kernel log of their own.
var neverOn = []string{"custom", "docker", "kernel", "notifications", "smoke", "textfile", "traffic"}

// expectChecks fails the test if other checks are off on the node than neverOn and these.
func (n *Node) expectChecks(t *testing.T, off ...string) {
	t.Helper()
	status, err := n.Status(t.Context())
	try.Must(t, err)
	want := slices.Sorted(slices.Values(append(off, neverOn...)))
	if !slices.Equal(status.Off, want) {
		t.Errorf("on %s the checks %q are off, want %q", n.Name, status.Off, want)
	}
}

// testFault injects a fault, judges what is shown, and ends it as the steps say.
func (c *Cluster) testFault(t *testing.T, s scenario) {
	var faulty []*machine.Machine
	for _, name := range s.on {
		faulty = append(faulty, c.Node(name).Machine)
	}
	observer := c.Node(s.observer)
	before, err := observer.Status(t.Context())
	try.Must(t, err)
	if s.inject == "" {
		try.Must(t, machine.OnEach(faulty, (*machine.Machine).PowerOff))
	} else {
		try.Must(t, machine.TypeOnEach(t.Context(), faulty, s.inject))
	}

	j := judge.New(s.expect, s.observer, complaintsOf(before))
	status := observer.watch(t, j, max(s.stays, holdTime))
	screen, err := observer.Type(t.Context(), "script --quiet --command 'stty cols 80 rows 24; TERM=xterm NO_COLOR=1 grapevine status' /dev/null")
	try.Must(t, err)
	t.Log(report.Text(status))
	for _, mistake := range j.Verdict(screen) {
		t.Error(mistake)
	}
	if *records {
		c.record(t, s)
	}

	switch {
	case s.inject == "":
		try.Must(t, machine.OnEach(faulty, func(m *machine.Machine) error { return m.PowerOn(t.Context()) }))
	case s.repair != "":
		try.Must(t, machine.TypeOnEach(t.Context(), faulty, s.repair))
	}
	if len(status.Causes) > 0 {
		c.typeCommands(t, status.Causes[0].Next)
	}
	c.awaitHealthy(t)
}

// complaintsOf returns the IDs of all that is wrong.
func complaintsOf(s *diagnosis.Status) (ids []string) {
	for _, g := range s.Groups() {
		ids = append(ids, g.ID)
	}
	return ids
}

// watch gives the answers of the node to the judge until the fault has been explained for a while. It returns the last one.
func (n *Node) watch(t *testing.T, j *judge.Judge, hold time.Duration) (status *diagnosis.Status) {
	isExplained := false
	for end := time.Now().Add(*patience); time.Now().Before(end); time.Sleep(2 * time.Second) {
		var err error
		status, err = n.Status(t.Context())
		try.Must(t, err)
		j.Add(status)
		if !isExplained && j.Explained() != nil {
			isExplained = true
			end = time.Now().Add(hold)
		}
	}
	return status
}

// typeCommands types the first commands on the nodes that their steps name. They may fail, but must not block.
func (c *Cluster) typeCommands(t *testing.T, steps []advice.Step) {
	for _, step := range steps[:min(maxSteps, len(steps))] {
		place, _, _ := strings.Cut(step.Text, ": ")
		if step.Command == "" || strings.Contains(step.Command, "--cluster-reset") { // no server is gone for good
			continue
		}
		for _, n := range c.Nodes {
			if !strings.Contains(place, n.Name) {
				continue
			}
			began := time.Now()
			_, err := n.Type(t.Context(), fmt.Sprintf("timeout %g bash -c %s", commandTimeout.Seconds(), text.ShellQuote(step.Command)))
			t.Logf("%s# %s", n.Name, step.Command)
			if err != nil && time.Since(began) >= commandTimeout {
				t.Errorf("the command blocks: %v", err)
			}
		}
	}
}
