package session

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/test/try"
)

// When the context ends, a child in another process group is killed, too.
func TestChildIsKilled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cmd := exec.CommandContext(ctx, "sh", "-c", `timeout 1000 sh -c 'echo $$; sleep 1000; true'`)
	out, in := io.Pipe()
	cmd.Stdout = in
	child := make(chan int, 1)
	go func() {
		line, _ := bufio.NewReader(out).ReadString('\n')
		pid, _ := strconv.Atoi(strings.TrimSpace(line))
		child <- pid
		cancel()
	}()
	if err := Run(cmd); err == nil {
		t.Error("the program ended without an error")
	}
	pid := <-child
	if pid == 0 {
		t.Fatal("the program did not start its child")
	}
	try.Until(t, "the system has removed the child", func(context.Context) error {
		if !errors.Is(unix.Kill(pid, 0), unix.ESRCH) {
			return fmt.Errorf("process %d exists", pid)
		}
		return nil
	})
}
