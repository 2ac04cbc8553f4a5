package e2e

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"k8s.io/client-go/tools/clientcmd"

	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// laptop runs commands with a kubeconfig and a cache of its own.
type laptop struct {
	t          *testing.T
	kubeconfig string
	cache      string
}

func (l laptop) command(ctx context.Context, args string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, need.Program(l.t, "grapevine"), append(strings.Fields(args), "--kubeconfig="+l.kubeconfig)...)
	cmd.Env = append(os.Environ(), "XDG_CACHE_HOME="+l.cache)
	return cmd
}

// expect repeats a command until stdout and stderr together match a pattern.
func (l laptop) expect(command, pattern string) {
	l.t.Helper()
	poll.Until(l.t, command+" prints "+pattern, func(ctx context.Context) error {
		printed, _ := l.command(ctx, command).CombinedOutput() // the exit code is the status
		if !regexp.MustCompile(`^` + pattern + `\n$`).Match(printed) {
			return fmt.Errorf("it prints:\n%s", printed)
		}
		return nil
	})
}

// expectPage reads whole pages at the address that the command open prints, also after a redirect.
func (l laptop) expectPage() {
	l.t.Helper()
	cmd := l.command(l.t.Context(), "open --no-browser")
	stdout, err := cmd.StdoutPipe()
	try.Must(l.t, err)
	try.Must(l.t, cmd.Start())
	defer func() { try.Must(l.t, errors.Join(cmd.Process.Signal(os.Interrupt), cmd.Wait())) }()
	address, err := bufio.NewReader(stdout).ReadString('\n')
	try.Must(l.t, err)
	for _, path := range []string{"", "runbooks"} {
		poll.Until(l.t, "the page /"+path+" is complete", func(ctx context.Context) error {
			request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSpace(address)+path, nil)
			try.Must(l.t, err)
			request.Header.Set("Accept", "text/html")
			response, err := http.DefaultClient.Do(request)
			if err != nil {
				return err
			}
			defer response.Body.Close()
			page, err := io.ReadAll(response.Body)
			if err == nil && !strings.Contains(string(page), "</html>") {
				return fmt.Errorf("%s: %s", response.Status, page)
			}
			return err
		})
	}
}

// membersTable is what the command members prints.
const membersTable = `NODE +UP .*\n(node-\d .*\n)+`

// expectAnswersOnLaptop gives a user one right after the other, and then takes the API server away.
func expectAnswersOnLaptop(t *testing.T, cluster *real.Cluster) {
	t.Helper()
	kubeconfig, err := cluster.APIServer.KubeconfigFor("operator")
	try.Must(t, err)
	proxy := startConnectProxy(t, strings.TrimPrefix(cluster.APIServer.URL, "https://"))
	config, err := clientcmd.LoadFromFile(kubeconfig)
	try.Must(t, err)
	config.Clusters["test"].ProxyURL = proxy.URL
	l := laptop{t: t, kubeconfig: filepath.Join(t.TempDir(), "config"), cache: t.TempDir()}
	try.Must(t, clientcmd.WriteToFile(*config, l.kubeconfig))
	allow := func(verbs, resource string) {
		name := "operator-" + filepath.Base(resource)
		_, err := cluster.Kubectl(t.Context(), "", "-n", "kube-system", "create", "role", name, "--verb="+verbs, "--resource="+resource)
		try.Must(t, err)
		_, err = cluster.Kubectl(t.Context(), "", "-n", "kube-system", "create", "rolebinding", name, "--role="+name, "--user=operator")
		try.Must(t, err)
	}
	const asked = `grapevine: asked node-\d through the API server, by `
	const silence = "silence full-disk --reason=test"

	l.expect("members", "UNKNOWN  you lack the right to list pods in all namespaces: .*")
	allow("list", "pods")
	l.expect("members", "UNKNOWN  you lack the right to get pods/proxy in the namespace kube-system")
	allow("get", "pods/proxy")
	l.expect("members", membersTable+asked+`its proxy to pod kube-system/grapevine-\w+`)
	l.expectPage()
	l.expect(silence, "grapevine: you lack the right to get and create pods/portforward in the namespace kube-system")
	allow("get,create", "pods/portforward")
	l.expect(silence, `.*full-disk.*\n(.+\n)*`+asked+`port-forward to pod kube-system/grapevine-\w+`)
	l.expect("silence full-disk --end", `.*full-disk.*\n`+asked+`port-forward to pod kube-system/grapevine-\w+`)

	proxy.Close()
	const isDown = `the API server at \S+ cannot be queried: connection refused`
	l.expect("members", membersTable+`grapevine: asked node-\d directly at \S+:9797, because `+isDown)
	l.expect("forget node-9", "grapevine: "+isDown)
}

// expectAnswerOfService starts an agent outside of a pod, on one node of a cluster that has no other agents.
func expectAnswerOfService(t *testing.T, cluster *real.Cluster) {
	t.Helper()
	node := cluster.Nodes[1]
	agent := real.NewProcess(real.Command{Name: "service", Path: need.Program(t, "grapevine"), In: node.Host, Args: []string{
		"agent", "--node.name=" + node.Name, "--storage.path=" + t.TempDir(), "--mesh.insecure", "--collector.disable-defaults", "--collector.clock",
	}})
	try.Must(t, agent.Start())
	defer func() { try.Must(t, agent.Stop()) }()
	l := laptop{t: t, kubeconfig: cluster.APIServer.Kubeconfig, cache: t.TempDir()}
	l.expect("members", membersTable+"grapevine: asked node-1 through the API server, by its proxy to node node-1")
	l.expect("forget node-9", "grapevine: a change needs port-forward to the pod of an agent, and none was found: run this command on a node")
}

// startConnectProxy starts an HTTP proxy that leads to one address.
func startConnectProxy(t *testing.T, address string) *httptest.Server {
	t.Helper()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		server, err := new(net.Dialer).DialContext(r.Context(), "tcp", address)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		defer server.Close()
		client, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer client.Close()
		fmt.Fprint(client, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(client, server) }()
		_, _ = io.Copy(server, client)
	}))
	t.Cleanup(proxy.Close)
	return proxy
}
