package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// sshOptions make ssh fail instead of asking or hanging. Options in SSH come first, so they take precedence.
const sshOptions = "-C -T -o BatchMode=yes -o LogLevel=ERROR -o ConnectTimeout=10 -o ServerAliveInterval=10"

const (
	// asRoot is a script that runs its arguments as root.
	asRoot = `if [ "$(id -u)" = 0 ]; then exec "$@"; else exec sudo -n "$@"; fi`
	// extendPath adds directories that sudo leaves out on some systems.
	extendPath = `PATH=$PATH:/usr/local/bin:/opt/bin:/snap/bin; `

	bootIDFile    = "/proc/sys/kernel/random/boot_id"
	machineIDFile = "/etc/machine-id"
)

// runAsRoot runs a script on a node. It needs no SSH if the node is this machine.
func runAsRoot(ctx context.Context, ssh string, node corev1.Node, script string, stdin io.Reader) error {
	line := "sh -c " + text.ShellQuote(asRoot) + " sh sh -c " + text.ShellQuote(extendPath+script)
	cmd := command(ctx, "sh", "-c", line)
	if !isThisMachine(node) {
		host, err := findHost(ctx, ssh, node)
		if err != nil {
			return err
		}
		cmd = sshCommand(ctx, ssh, host, line)
	}
	cmd.Stdin = stdin
	if _, err := output(cmd); err != nil {
		program, _, _ := strings.Cut(script, " ")
		return fmt.Errorf("%w. %s has to work there, as root or by sudo without a password", err, program)
	}
	return nil
}

func sshCommand(ctx context.Context, ssh, host, line string) *exec.Cmd {
	return command(ctx, "sh", "-c", "exec "+ssh+" "+sshOptions+` "$@"`, "sh", host, line)
}

// findHost returns a name or address by which SSH reaches a node. It compares IDs, because a name such as node-1 may
// mean another machine on this computer.
func findHost(ctx context.Context, ssh string, node corev1.Node) (string, error) {
	var failures []string
	for _, host := range hostsOf(node) {
		printed, err := output(sshCommand(ctx, ssh, host, "cat "+bootIDFile+" "+machineIDFile+"; true"))
		if err == nil {
			ids := strings.Fields(string(printed))
			if slices.Contains(ids, node.Status.NodeInfo.BootID) || slices.Contains(ids, node.Status.NodeInfo.MachineID) {
				return host, nil
			}
			err = errors.New(host + " is another machine")
		}
		failures = append(failures, err.Error())
	}
	return "", fmt.Errorf("no SSH login (%s). It needs your key and a known host key: SSH='ssh -l USER -i KEY -o StrictHostKeyChecking=accept-new'",
		strings.Join(slices.Compact(failures), "; "))
}

// validHost keeps what a node reports from being read as an option of ssh.
var validHost = regexp.MustCompile(`^[0-9A-Za-z][0-9A-Za-z.:-]*$`)

// hostsOf returns the name of a node, for which ~/.ssh/config may have settings, and then its addresses.
func hostsOf(node corev1.Node) []string {
	hosts := []string{node.Name}
	for _, a := range node.Status.Addresses {
		if validHost.MatchString(a.Address) && !slices.Contains(hosts, a.Address) {
			hosts = append(hosts, a.Address)
		}
	}
	return hosts
}

// isThisMachine compares both IDs: containers share the first with their host, and cloned machines the second.
func isThisMachine(node corev1.Node) bool {
	has := func(file, id string) bool {
		content, err := os.ReadFile(file)
		return err == nil && strings.TrimSpace(string(content)) == id
	}
	return has(bootIDFile, node.Status.NodeInfo.BootID) && has(machineIDFile, node.Status.NodeInfo.MachineID)
}
