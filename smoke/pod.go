package smoke

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"syscall"

	"github.com/grapevine-mesh/grapevine/internal/network/echo"
)

// Files in a pod.
const (
	terminationLog = "/dev/termination-log"
	rootCADir      = "/var/run/grapevine-smoke-ca"
)

// Pod is the program in each pod or container of a run. role is "server" or "client", and task is
// the value of TaskVariable. A client writes a ClientReport to stdout, and also to its termination
// message if there is a kubelet that reads it.
func Pod(ctx context.Context, role, task string, stdout io.Writer) error {
	var t Task
	if err := json.Unmarshal([]byte(task), &t); err != nil || t.Key == "" || t.Seconds <= 0 {
		return fmt.Errorf("$%s has no task: this command runs in the pods of a smoke test", TaskVariable)
	}
	if role == roleServer {
		return t.serve(ctx, stdout)
	}
	report, err := json.Marshal(t.runClient(ctx))
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintf(stdout, "%s\n", report); err != nil {
		return err
	}
	return writeTerminationMessage(report)
}

// writeTerminationMessage does nothing if there is no kubelet, which would have created the file.
func writeTerminationMessage(message []byte) error {
	f, err := os.OpenFile(terminationLog, os.O_WRONLY|os.O_TRUNC, 0)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	_, err = f.Write(message)
	return errors.Join(err, f.Close())
}

// serve answers clients until ctx ends or its time is over. The time limit ends it if there is no
// kubelet to do so.
func (t *Task) serve(ctx context.Context, stdout io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, t.timeLimit())
	defer cancel()
	responder := echo.NewResponder(echo.Config{Node: t.Node, Keys: t.keys})
	if err := responder.Listen(":" + strconv.Itoa(echoPort)); err != nil {
		return err
	}
	_, _ = fmt.Fprintln(stdout, "smoke server of run "+t.Run+" on "+t.Node)
	err := responder.Run(ctx)
	if err == nil && t.EndSandbox && os.Getpid() != 1 {
		// Process 1 is that of the sandbox. Not every runtime allows a container to signal it.
		if sandbox, err := os.FindProcess(1); err == nil {
			_ = sandbox.Signal(syscall.SIGTERM)
		}
	}
	return err
}
