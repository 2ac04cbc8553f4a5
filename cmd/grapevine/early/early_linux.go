// Package early runs the probe pod before the rest of the program is initialized, which would take megabytes on every
// node. Go initializes a package as soon as its imports are, in the order of import paths, so this package must import
// only the most basic ones, and not net or regexp; a test checks the effect. It only saves memory: in any other order,
// and with a command line that it does not recognize, the probe pod works the same.
package early

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/grapevine-mesh/grapevine/internal/base/resident"
	"github.com/grapevine-mesh/grapevine/internal/network/probepod/podserver"
)

// badInput is the exit code with which all commands report an error.
const badInput = 3

func init() {
	socket, addresses, isProbePod := parse(os.Args)
	if !isProbePod {
		return
	}
	// This goroutine is locked to its thread, so each request would have to wake two threads.
	go func() { os.Exit(run(socket, addresses)) }()
	select {}
}

// parse recognizes the command line of the manifests. It leaves help and mistakes to the command probe-pod.
func parse(args []string) (socket, addresses string, isProbePod bool) {
	if len(args) < 2 || args[1] != "probe-pod" {
		return "", "", false
	}
	socket = podserver.DefaultSocket
	for _, arg := range args[2:] {
		if value, ok := strings.CutPrefix(arg, "--addresses="); ok {
			addresses = value
		} else if value, ok := strings.CutPrefix(arg, "--socket="); ok {
			socket = value
		} else {
			return "", "", false
		}
	}
	// Package netip is initialized too late. The agent parses the addresses.
	looksLikeAddresses := strings.ContainsAny(addresses, ".:") && strings.Trim(addresses, "0123456789abcdef.:,") == ""
	return socket, addresses, looksLikeAddresses
}

func run(socket, addresses string) (exitCode int) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	_ = resident.ReleaseProgram() // if it fails, the kernel does the same when memory is short
	if err := podserver.Run(ctx, socket, addresses); err != nil {
		fmt.Fprintln(os.Stderr, "grapevine:", err)
		return badInput
	}
	return 0
}
