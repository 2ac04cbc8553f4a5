// Package machine boots machines for tests: hosts of test/netsim with a root directory and a systemd of their own.
// What an operator types on a server works there, too.
package machine

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/test/netsim"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// files are those that every machine has.
//
//go:embed files
var files embed.FS

var (
	//go:embed install.sh
	installScript string
	//go:embed boot.sh
	bootScript string
)

// Machine is a server at a Site.
type Machine struct {
	Name    string
	Address string
	Host    *netsim.Host
	Disks   map[string]string // directories outside of the machine, by their path on it. They are mounted when it boots

	ready      string // see System.Ready
	systemd    *real.Process
	systemdPID string // on the host
}

// System is what is installed on a machine before it boots.
type System struct {
	Files    fs.FS             // the root directory is its only entry; may be nil
	Words    *strings.Replacer // replaces words in Files
	Services []string          // paths of the units that start with the machine
	Ready    string            // a command that succeeds when the machine can be used
}

// Root is the root directory of the machine, as the test sees it.
func (m *Machine) Root() string { return filepath.Join(m.Host.Dir, "root") }

// ChangesOfUsr is the directory with what the machine has written to /usr, as the test sees it.
func (m *Machine) ChangesOfUsr() string { return filepath.Join(m.Host.Dir, "usr-upper") }

// install prepares the machine for its first boot. programs is a directory that the machine sees in /usr.
func (m *Machine) install(ctx context.Context, programs string, s System) error {
	if err := m.writeFiles(s); err != nil {
		return fmt.Errorf("installing %s: %w", m.Name, err)
	}
	disks := ""
	for path, directory := range m.Disks {
		disks += directory + " " + path + "\n"
	}
	args := append([]string{"-c", installScript, "install", m.Host.Dir, programs, disks}, s.Services...)
	if _, err := m.Host.Run(ctx, "/bin/sh", args...); err != nil {
		return fmt.Errorf("installing %s: %w", m.Name, err)
	}
	m.ready = s.Ready
	m.systemd = real.NewProcess(real.Command{
		Name: "systemd of " + m.Name,
		Path: "/bin/sh",
		Args: []string{"-c", bootScript, "boot", m.Name, m.Host.Dir},
		In:   m.Host,
	})
	return nil
}

// boot starts systemd, and returns when System.Ready succeeds.
func (m *Machine) boot(ctx context.Context) error {
	if err := m.systemd.Start(); err != nil {
		return err
	}
	err := try.Every(200*time.Millisecond).Wait(ctx, m.Name+" has booted", func(ctx context.Context) error {
		if !m.systemd.Running() {
			return try.GiveUp(errors.New("systemd has ended"))
		}
		return m.isReady(ctx, m.ready)
	})
	if err != nil {
		return fmt.Errorf("%w: %s", err, m.systemd.Log())
	}
	return nil
}

// PowerOff ends the machine without warning.
func (m *Machine) PowerOff() error { return errors.Join(m.Host.Unplug(), m.systemd.Kill()) }

// ShutDown ends the machine in order: its systemd stops the services, and then sends SIGTERM to all other processes.
func (m *Machine) ShutDown(ctx context.Context) error {
	// The command may be ended before it returns, so its error counts only if the machine goes on running.
	_, typeErr := m.Type(ctx, "systemctl poweroff")
	ctx, cancel := context.WithTimeout(ctx, shutdownTimeout)
	defer cancel()
	select {
	case <-m.systemd.Done():
		return m.Host.Unplug()
	case <-ctx.Done():
		return fmt.Errorf("shutting down %s: %w: %s", m.Name, errors.Join(ctx.Err(), typeErr), m.systemd.Log())
	}
}

// shutdownTimeout allows for systemd, which waits 90 s for a service that does not stop, and as long for other processes.
const shutdownTimeout = 5 * time.Minute

// PowerOn boots the machine again, and returns when it can be used.
func (m *Machine) PowerOn(ctx context.Context) error { return errors.Join(m.Host.Plug(), m.boot(ctx)) }

func (m *Machine) isReady(ctx context.Context, command string) error {
	pid, err := m.Host.Run(ctx, "pgrep", "-x", "systemd")
	if err != nil {
		return err
	}
	m.systemdPID = strings.TrimSpace(pid)
	_, err = m.Type(ctx, command)
	return err
}

// writeFiles copies the files of every machine and those of the system, and adds those that say which machine it is.
func (m *Machine) writeFiles(s System) error {
	return errors.Join(
		m.copyFiles(files, strings.NewReplacer()),
		m.copyFiles(s.Files, s.Words),
		m.WriteFile("/etc/hostname", m.Name+"\n"),
		m.writeHosts(),
	)
}

func (m *Machine) writeHosts() error {
	return m.WriteFile("/etc/hosts", "127.0.0.1 localhost\n"+m.Address+" "+m.Name+"\n")
}

// SetAddress gives the machine another address in the same network. Its programs learn that when it boots.
func (m *Machine) SetAddress(address string) error {
	err := errors.Join(
		m.Host.IP("-4", "address", "flush", "dev", "eth0"),
		m.Host.IP("address", "add", address+"/24", "dev", "eth0"),
		m.Host.IP("route", "replace", "default", "via", GatewayAddress),
	)
	m.Address = address
	return errors.Join(err, m.writeHosts())
}

// copyFiles copies the content of the only directory in source to the root directory of the machine.
func (m *Machine) copyFiles(source fs.FS, words *strings.Replacer) error {
	if source == nil {
		return nil
	}
	return fs.WalkDir(source, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(source, path)
		if err != nil {
			return err
		}
		_, target, _ := strings.Cut(path, "/")
		return m.WriteFile(target, words.Replace(string(content)))
	})
}

// WriteFile writes a file of the machine, and creates its directory.
func (m *Machine) WriteFile(path, content string) error {
	file := filepath.Join(m.Root(), path)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return os.WriteFile(file, []byte(content), 0o644)
}

// typedTimeout is how long a command may run, in seconds. Most take a moment, but computers stall.
const typedTimeout = "300"

// Type runs a command as somebody does who has logged in as root, and returns what it prints. A command that does
// not end by itself fails.
func (m *Machine) Type(ctx context.Context, command string) (string, error) {
	output, err := m.Host.Run(ctx, "nsenter", "--target="+m.systemdPID, "--mount", "--pid", "--cgroup", "--uts", "--ipc", "--time", "--",
		"/usr/bin/env", "--ignore-environment", "HOME=/root", "USER=root", "TERM=dumb",
		"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
		"timeout", "--kill-after=5", typedTimeout, "/bin/bash", "-c", "cd\n"+command)
	if err != nil {
		return output, fmt.Errorf("on %s: %s: %w", m.Name, command, errors.Join(err, ctx.Err()))
	}
	return output, nil
}
