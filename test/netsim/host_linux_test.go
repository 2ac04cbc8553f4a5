package netsim

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestMain(m *testing.M) {
	if os.Getenv(starterVariable) != "" {
		startHostAndWait()
	}
	goleak.VerifyTestMain(m)
}

// What runs in a host is separate from this machine, and ends with the host.
func TestHostLeavesNothingBehind(t *testing.T) {
	t.Parallel()
	h := NeedHost(t)
	sleep := exec.Command("/bin/sleep", "600")
	exited, err := h.StartCommand(sleep)
	if err != nil {
		t.Fatal(err)
	}
	// A program that removes files by relative paths must not find those of this machine.
	dir, err := os.Readlink(fmt.Sprintf("/proc/%d/cwd", sleep.Process.Pid))
	if err != nil || filepath.Dir(dir) != h.Dir {
		t.Errorf("its current directory is %q, %v", dir, err)
	}
	out, err := h.Run(t.Context(), "/bin/sh", "-ec", `
		mkdir "$1/mounted"
		mount -t tmpfs tmpfs "$1/mounted"
		touch "$1/mounted/file"
		for root in /sys/fs/cgroup /sys/fs/cgroup/*; do mkdir -p $root/left/over 2>/dev/null || true; done
		(setsid sleep 700 >/dev/null 2>&1 &)
		until ps -C sleep -o args | grep -q 700; do sleep 0.05; done
		ls /sys/class/net
		ps -C sleep -o args`, "sh", h.Dir)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(out, "lo\n") || !strings.Contains(out, "sleep 600") || !strings.Contains(out, "sleep 700") {
		t.Errorf("the host does not see its own network device and processes: %s", out)
	}
	if strings.Count(out, "\n") > 5 { // lo, a heading, and sleep for 600, 700 and 3600 s
		t.Errorf("the host sees devices or processes of this machine: %s", out)
	}
	if len(findCgroups(h.Dir, "left")) == 0 {
		t.Error("the host has no control groups of its own")
	}
	if _, err := os.Stat(filepath.Join(h.Dir, "mounted", "file")); err == nil {
		t.Error("this machine sees the host's mounts")
	}

	if err := h.Stop(); err != nil {
		t.Fatal(err)
	}
	if err := <-exited; err == nil {
		t.Error("sleep ended by itself")
	}
	if !isRemoved(h.Dir) {
		t.Errorf("%s or its control groups are left", h.Dir)
	}
}

// findCgroups returns the control groups with this path below that of a host.
func findCgroups(hostDir, path string) []string {
	name := filepath.Base(hostDir)
	version1, _ := filepath.Glob(filepath.Join("/sys/fs/cgroup/*", name, path))
	version2, _ := filepath.Glob(filepath.Join("/sys/fs/cgroup", name, path))
	return append(version1, version2...)
}

func isRemoved(hostDir string) bool {
	_, err := os.Stat(hostDir)
	return os.IsNotExist(err) && len(findCgroups(hostDir, "")) == 0
}

// starterVariable makes this test binary start a host and wait until it is killed.
const starterVariable = "GRAPEVINE_TEST_START_HOST"

// startHostAndWait prints the process IDs of the host and of a program in it, and the
// directory of the host.
func startHostAndWait() {
	h, err := StartHost(context.Background())
	if err != nil {
		panic(err)
	}
	sleep := exec.Command("/bin/sleep", "600")
	if _, err := h.StartCommand(sleep); err != nil {
		panic(err)
	}
	fmt.Println(h.Pid(), sleep.Process.Pid, h.Dir)
	select {}
}

// If a program is killed, the kernel ends its hosts, and the next program that starts a
// host removes their files.
func TestHostOfAKilledProgram(t *testing.T) {
	t.Parallel()
	NeedHost(t) // skips the test where no host can start
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	starter := exec.Command(self)
	starter.Env = append(os.Environ(), starterVariable+"=1")
	output, err := starter.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := starter.Start(); err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(output).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	var hostPID, programPID int
	var dir string
	if _, err := fmt.Sscan(line, &hostPID, &programPID, &dir); err != nil {
		t.Fatalf("reading %q: %v", line, err)
	}
	if hasExited(hostPID) || hasExited(programPID) {
		t.Fatal("the host or its program does not run")
	}
	if err := starter.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = starter.Wait()

	for name, pid := range map[string]int{"the host": hostPID, "its program": programPID} {
		try.Until(t, name+" has ended", func(context.Context) error {
			if !hasExited(pid) {
				return fmt.Errorf("process %d runs", pid)
			}
			return nil
		})
	}
	try.Until(t, "its files and control groups are removed", func(context.Context) error {
		removeStaleHosts()
		if !isRemoved(dir) {
			return fmt.Errorf("%s or its control groups exist", dir)
		}
		return nil
	})
}

// hasExited reports whether a process has ended, also if its parent has not waited for it.
func hasExited(pid int) bool {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	_, state, _ := strings.Cut(string(stat), ") ")
	return err != nil || strings.HasPrefix(state, "Z") || strings.HasPrefix(state, "X")
}
