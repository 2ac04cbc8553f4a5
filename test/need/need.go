// Package need skips tests where they cannot run. Tests that need only Go, etcd and the agent run
// everywhere. Tests that call Cluster run in `make test-cluster`, and tests that call Target in the target that they name.
package need

import (
	"net"
	"os"
	"testing"
)

// Cluster skips the test unless it runs in `make test-cluster`, or in a target of its own, see Target. There, the test
// fails if it has no root rights or if a program is missing. It returns the path of the last program.
func Cluster(tb testing.TB, programs ...string) (path string) {
	tb.Helper()
	if os.Getenv("GRAPEVINE_TEST") == "" {
		tb.Skip("runs in make test-cluster")
	}
	if os.Geteuid() != 0 {
		tb.Fatal("needs root: run make test-cluster as root")
	}
	for _, name := range programs {
		path = Program(tb, name)
	}
	return path
}

// HasCluster reports whether tests that call Cluster run, and have root rights.
func HasCluster() bool { return os.Getenv("GRAPEVINE_TEST") != "" && os.Geteuid() == 0 }

// Target skips the test unless it runs in `make test-NAME`, such as test-kubeadm. There, the test fails if it has no
// root rights or if a program is missing.
func Target(tb testing.TB, name string, programs ...string) {
	tb.Helper()
	target := "make test-" + name
	if os.Getenv("GRAPEVINE_TEST") != name {
		tb.Skip("runs in " + target)
	}
	if os.Geteuid() != 0 {
		tb.Fatal("needs root: run " + target + " as root")
	}
	for _, program := range programs {
		Program(tb, program)
	}
}

// Program returns the path of a program, and fails the test if it is missing.
func Program(tb testing.TB, name string) string {
	tb.Helper()
	path, err := Find(name)
	if err != nil {
		tb.Fatal(err)
	}
	return path
}

// IPv6 skips the test on a machine without IPv6. In CI, the test fails then.
func IPv6(tb testing.TB) {
	tb.Helper()
	l, err := net.Listen("tcp", "[::1]:0")
	switch {
	case err == nil:
		_ = l.Close()
	case os.Getenv("CI") != "":
		tb.Fatal(err)
	default:
		tb.Skip("this machine has no IPv6: ", err)
	}
}
