package nodefiles

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"
)

func TestProcessStartsAfterTheEditThatItReads(t *testing.T) {
	sleep, err := exec.LookPath("sleep")
	if err != nil {
		t.Fatal(err)
	}
	name := strconv.Itoa(os.Getpid()) + "-is-longer-than-the-kernel-allows"
	program := filepath.Join(t.TempDir(), name)
	if err := os.Symlink(sleep, program); err != nil {
		t.Fatal(err)
	}
	edited := time.Now()
	process := exec.CommandContext(t.Context(), program, "600")
	process.Args[0] = "sleep"
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = process.Wait() })

	starts := Files{Proc: "/proc"}.ProcessStarts([]string{name, "no-such-program"})
	if len(starts) != 1 || len(starts[name]) != 1 {
		t.Fatalf("got %v, want one process", starts)
	}
	if started := starts[name][0]; started.Before(edited) || started.After(time.Now().Add(time.Second)) {
		t.Errorf("it has started at %v, and the edit was at %v", started, edited)
	}
}
