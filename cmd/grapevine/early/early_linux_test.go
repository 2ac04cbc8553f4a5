package early

import (
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestOnlyTheUsualCommandLineIsRecognized(t *testing.T) {
	for line, want := range map[string]string{
		"probe-pod --addresses=10.244.1.2":                    "/probe/socket 10.244.1.2",
		"probe-pod --addresses=10.244.1.2,fd00::2 --socket=s": "s 10.244.1.2,fd00::2",
		"":                                        "",
		"agent --addresses=10.244.1.2":            "",
		"probe-pod":                               "",
		"probe-pod --addresses=":                  "",
		"probe-pod --addresses=$(POD_IPS)":        "",
		"probe-pod --addresses=node.example.com":  "",
		"probe-pod --addresses 10.244.1.2":        "",
		"probe-pod --addresses=10.244.1.2 --help": "",
	} {
		var got string
		if socket, addresses, isProbePod := parse(strings.Fields("grapevine " + line)); isProbePod {
			got = socket + " " + addresses
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}

// maxInitialized is how many packages Go may initialize for the probe pod. The program has about 400.
const maxInitialized = 100

func TestProbePodServesWithoutTheRestOfTheProgram(t *testing.T) {
	var trace strings.Builder
	cmd := exec.CommandContext(t.Context(), need.Program(t, "grapevine"), "probe-pod", "--addresses=127.0.0.1", "--socket=socket")
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), "GODEBUG=inittrace=1")
	cmd.Stderr = &trace
	try.Must(t, cmd.Start())
	var pod *probepod.Pod
	try.Until(t, "the probe pod listens", func(context.Context) (err error) {
		pod, err = probepod.Connect(filepath.Join(cmd.Dir, "socket"))
		return err
	})
	listener, err := (&net.ListenConfig{Control: pod.Control}).Listen(t.Context(), "tcp", net.JoinHostPort(pod.Addrs[0].String(), "0"))
	try.Must(t, err)
	try.Must(t, listener.Close(), cmd.Process.Signal(syscall.SIGTERM))
	pod.Wait(t.Context())
	try.Must(t, cmd.Wait())

	if count := strings.Count(trace.String(), "init "); count == 0 || count > maxInitialized {
		t.Errorf("%d packages were initialized: has this package or podserver a new import?\n%s", count, &trace)
	}
}
