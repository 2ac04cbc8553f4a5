// Package real runs real servers, for component tests and for benchmarks: etcd, Kubernetes,
// container runtimes, Prometheus, and agents. The product does not import it, and it
// imports nothing of the product.
package real

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/test/thread"
)

// stopTimeout is how long Stop waits between SIGTERM and SIGKILL. Meanwhile etcd moves its
// leadership to another member, and the API server completes its requests.
const stopTimeout = time.Minute

// Command says what a Process runs.
type Command struct {
	Name string // in errors
	Path string
	Args []string
	Env  []string // nil: the environment of this program
	In   *Host    // nil: this machine

	// Restarts is how often the program is started again when it exits with an error, as a service manager does it.
	// It is not started again if a signal has ended it, as when its host stops.
	Restarts int
}

// Process is a child process that can be started again with the same command. It ends with
// this program, also if this program is killed. The methods may be called from several
// goroutines.
type Process struct {
	command Command
	output  *tail

	mu           sync.Mutex    // guards the fields below, which are about the latest run
	process      *os.Process   // nil before the first run
	restartsLeft int           // of Command.Restarts
	done         chan struct{} // closed when the run has ended, with all its restarts; nil before the first run
	exitErr      error         // how the run has ended; valid once done is closed
}

// NewProcess returns a process that does not run yet.
func NewProcess(c Command) *Process {
	return &Process{command: c, output: new(tail)}
}

// Start runs the command. It also clears Log.
func (p *Process) Start() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.done != nil && !isClosed(p.done) {
		return fmt.Errorf("starting %s: it is already running", p.command.Name)
	}
	p.output.reset()
	done := make(chan struct{})
	if err := p.launch(done); err != nil {
		return err
	}
	p.restartsLeft = p.command.Restarts
	p.done = done
	p.exitErr = nil
	return nil
}

// launch starts the program, and has done closed when the run has ended. The caller holds mu.
func (p *Process) launch(done chan<- struct{}) error {
	cmd := exec.Command(p.command.Path, p.command.Args...)
	cmd.Env = p.command.Env
	cmd.Stdout = p.output
	cmd.Stderr = p.output
	cmd.WaitDelay = time.Second
	// In a process group of its own it does not receive Ctrl-C from the terminal. That is
	// meant for this program, which stops its children in order.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	exited, err := p.startCommand(cmd)
	if err != nil {
		return fmt.Errorf("starting %s: %w", p.command.Name, err)
	}
	p.process = cmd.Process
	go func() { p.restartOrEnd(<-exited, done) }()
	return nil
}

// restartOrEnd is called when the program has ended with err.
func (p *Process) restartOrEnd(err error, done chan<- struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Exited() && p.restartsLeft > 0 {
		p.restartsLeft--
		_, _ = fmt.Fprintf(p.output, "%s has ended (%v), and is started again\n", p.command.Name, err)
		if err = p.launch(done); err == nil {
			return
		}
	}
	p.exitErr = err
	close(done)
}

// cancelRestarts lets the run end with the program.
func (p *Process) cancelRestarts() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.restartsLeft = 0
}

func (p *Process) startCommand(cmd *exec.Cmd) (exited <-chan error, err error) {
	if p.command.In != nil {
		// It ends with the host. A parent-death signal does not work in the host,
		// where the parent is not visible.
		return p.command.In.StartCommand(cmd)
	}
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
	return thread.StartCommand(cmd, nil)
}

// Stop sends SIGTERM and waits until the process has ended. After a minute it kills the
// process and returns an error. The exit code does not matter. Stop does nothing if the
// process does not run.
func (p *Process) Stop() error {
	p.cancelRestarts()
	// A paused process receives SIGTERM when it continues.
	if err := errors.Join(p.signal(syscall.SIGTERM), p.signal(syscall.SIGCONT)); err != nil {
		return err
	}
	select {
	case <-p.Done():
		return nil
	case <-time.After(stopTimeout):
	}
	if err := p.Kill(); err != nil {
		return err
	}
	return fmt.Errorf("%s was killed: it did not end within %v of SIGTERM", p.command.Name, stopTimeout)
}

// Kill sends SIGKILL and waits until the process has ended.
func (p *Process) Kill() error {
	p.cancelRestarts()
	if err := p.signal(syscall.SIGKILL); err != nil {
		return err
	}
	<-p.Done()
	return nil
}

// Pause stops the process as SIGSTOP does: its ports stay open, but it does not answer.
func (p *Process) Pause() error {
	if err := p.signal(syscall.SIGSTOP); err != nil {
		return err
	}
	// The process may still answer until all its threads have stopped.
	for {
		err := unix.Waitid(unix.P_PID, p.Pid(), nil, unix.WSTOPPED|unix.WNOWAIT, nil)
		if !errors.Is(err, unix.EINTR) {
			return nil
		}
	}
}

// Resume ends a Pause.
func (p *Process) Resume() error { return p.signal(syscall.SIGCONT) }

// signal does nothing if the process does not run.
func (p *Process) signal(s syscall.Signal) error {
	p.mu.Lock()
	process := p.process
	p.mu.Unlock()
	if process == nil {
		return nil
	}
	if err := process.Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("sending %v to %s: %w", s, p.command.Name, err)
	}
	return nil
}

// Pid returns the process ID of the latest run, or 0 before the first.
func (p *Process) Pid() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.process == nil {
		return 0
	}
	return p.process.Pid
}

// Done returns a channel that is closed when the process does not run.
func (p *Process) Done() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.done == nil {
		neverRan := make(chan struct{})
		close(neverRan)
		return neverRan
	}
	return p.done
}

// Running reports whether the process runs. That includes a paused one.
func (p *Process) Running() bool { return !isClosed(p.Done()) }

// Log returns the last 64 KiB of the output of the latest run.
func (p *Process) Log() string { return p.output.String() }

// exitError says how a process has ended that should still run.
func (p *Process) exitError() error {
	p.mu.Lock()
	err := p.exitErr
	p.mu.Unlock()
	if err == nil {
		err = errors.New("exit status 0")
	}
	return fmt.Errorf("%s has ended (%w), its last output:\n%s", p.command.Name, err, p.lastLines())
}

// lastLines returns the end of the log, for errors.
func (p *Process) lastLines() string {
	lines := strings.Split(strings.TrimSpace(p.Log()), "\n")
	return strings.Join(lines[max(0, len(lines)-8):], "\n")
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
