// Package faults injects faults into a real cluster, one after the other, and measures when
// the agents name the cause. `make test-faults` runs it and updates the table in
// docs/faults.md. The program agent/diagnosis/evaluate reads its recordings.
package faults

import (
	"flag"
	"slices"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/try"
)

var (
	out             = flag.String("out", "../../bin/faults", "directory of the recordings")
	healthyDuration = flag.Duration("healthy", time.Minute, "how long the healthy cluster is watched")
	routineDuration = flag.Duration("routine", time.Minute, "how long the routine of operators and the messy day last")
)

// pauseBetweenFaults is longer than the time within which agents take a problem that returns for the same one.
const pauseBetweenFaults = 12 * time.Second

func TestFaults(t *testing.T) {
	need.Target(t, "faults", "kubeadm", "containerd", "runc", "iptables", "nft", "dnsmasq", "dbus-daemon", "systemctl", "haproxy", "arping", "script")
	inFiles, err := readFaults(faultFiles...)
	try.Must(t, err)
	c := startCluster(t)
	withoutFaults := c.withoutFaults()
	inOtherClusters := c.inOtherClusters(t)
	all := slices.Concat(withoutFaults, inFiles, inOtherClusters)
	for _, f := range withoutFaults { // first, because agents report for minutes what a fault has restarted
		c.run(t, f, all)
	}
	t.Run("messy-day", func(t *testing.T) { c.testMessyDay(t, readMessyDay(t)) })
	var measured, unmeasured []fault
	for _, f := range inFiles {
		if f.onlyTestsAdvice() {
			unmeasured = append(unmeasured, f)
		} else {
			measured = append(measured, f)
		}
	}
	for _, f := range slices.Concat(measured, unmeasured) { // what the others leave behind would disturb measurements
		c.run(t, f, all)
	}
	t.Run("certificates-renewed", c.testRenewCertificates)
	t.Run("uninstall", c.ExpectCleanUninstall)
	for _, f := range inOtherClusters {
		c.run(t, f, all)
	}
}

// run tests one of all faults. It ends the whole test if the wait for the recovery from the previous one has failed.
func (c *cluster) run(t *testing.T, f fault, all []fault) {
	complaint := ""
	isBroken := false
	t.Run(f.Name, func(t *testing.T) {
		t.Cleanup(func() { t.Logf("%s: passed=%t", f.Name, !t.Failed() && complaint == "") })
		isBroken = true // stays if the wait ends the test
		c.awaitReady(t, f)
		isBroken = false
		if f.setUp != nil {
			f.setUp(t)
		}
		try.Must(t, c.inject(t.Context(), f.Prepare))
		switch {
		case f.onlyTestsAdvice():
			c.record(t, f, func(rec *recording) { rec.observe(1) })
			c.AwaitRepaired(t)
			time.Sleep(pauseBetweenFaults)
		case f.testsReason:
			try.Must(t, document(all, f, c.lookForReason(t, f)))
		default:
			r := c.measure(t, f)
			try.Must(t, document(all, f, r.columns(f)))
			complaint = r.complaint(f)
		}
	})
	if complaint != "" {
		// An error in the subtest would print the log of its Prometheus. At the end of the output it is easy to find.
		t.Cleanup(func() { t.Errorf("%s: %s", f.Name, complaint) })
	}
	if isBroken {
		t.Fatal("the remaining faults are not injected either")
	}
}

// awaitReady waits until the cluster is as healthy as a fault needs it.
func (c *cluster) awaitReady(t *testing.T, f fault) {
	switch {
	case f.replacesCluster:
	case f.onlyTestsAdvice():
		c.AwaitRepaired(t)
	case f.testsReason:
		c.awaitRecovery(t)
	default:
		c.awaitHealthy(t, f)
	}
}
