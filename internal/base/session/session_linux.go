// Package session runs external programs, and makes sure that none of their processes is left
// when they end.
package session

import (
	"errors"
	"os/exec"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// Run runs cmd in a new session. If its context ends, Run kills all processes of the session,
// even those in other process groups, which programs such as timeout(1) create. If cmd ends by
// itself, Run only kills the process group of cmd.
func Run(cmd *exec.Cmd) error {
	var killed []int
	cmd.SysProcAttr = &unix.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error {
		killed = killSession(cmd.Process.Pid)
		return nil
	}
	err := cmd.Run()
	if cmd.Process == nil { // it was not started
		return err
	}
	processGroup := -cmd.Process.Pid // the system calls below take a negative number for a group
	_ = unix.Kill(processGroup, unix.SIGKILL)
	// If the agent is the first process of a container, it becomes the parent of the killed
	// processes, and must wait for them.
	for _, pid := range killed {
		wait(pid)
	}
	wait(processGroup)
	return err
}

// wait removes the entry of an ended child, or of all those in a process group, from the kernel's
// process table. It does nothing for processes that are not children of this one.
func wait(pid int) {
	for {
		_, err := unix.Wait4(pid, nil, 0, nil)
		if err != nil && !errors.Is(err, unix.EINTR) {
			return
		}
	}
}

// killSession kills all processes of a session and returns their IDs. It repeats the search,
// because a process may start another one before it is killed.
func killSession(session int) (killed []int) {
	const maxSearches = 10
	for range maxSearches {
		found := killOnce(session)
		if len(found) == 0 {
			break
		}
		killed = append(killed, found...)
	}
	return killed
}

func killOnce(session int) (killed []int) {
	processes, _ := procfs.AllProcs()
	for _, p := range processes {
		stat, err := p.Stat()
		if err != nil || stat.Session != session || stat.State == "Z" { // Z: has ended
			continue
		}
		if unix.Kill(p.PID, unix.SIGKILL) == nil {
			killed = append(killed, p.PID)
		}
	}
	return killed
}
