package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/web"
	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
)

// openOptions are the flags of the command open.
type openOptions struct {
	client
	port    uint16 // 0: any free one
	browser bool
}

func openCommand() *cobra.Command {
	var o openOptions
	cmd := &cobra.Command{
		Use:   "open",
		Short: "Open the status page in a browser",
		Long: `Serve the status page of an agent on the loopback interface of this machine,
print its address, and open it in a browser. Runs until it is interrupted.
Exits 3 when no agent answers.`,
		GroupID: groupCluster,
		Args:    noArgs,
		RunE:    runs(o.run),
	}
	o.addFlags(cmd)
	valueFlag(cmd.Flags(), &o.port, parsePort, "port", "", "Local `PORT` of the page. Default: a free one.")
	cmd.Flags().BoolVar(&o.browser, "browser", true, "Start $BROWSER, or the default browser. --no-browser only prints the address.")
	return cmd
}

func parsePort(written string) (uint16, error) {
	port, err := strconv.ParseUint(written, 10, 16)
	if err != nil {
		return 0, fmt.Errorf("%q is not a port from 1 to 65535", written)
	}
	return uint16(port), nil
}

func (o *openOptions) run(ctx context.Context, stdout, stderr io.Writer) (int, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(int(o.port))))
	if err != nil {
		return 0, fmt.Errorf("--port: %w", err)
	}
	defer listener.Close()
	page := &localPage{client: &o.client, prefix: "/" + rand.Text(), stderr: stderr}
	if _, err := page.chooseAgent(ctx); err != nil {
		return 0, err
	}
	address := "http://" + listener.Addr().String() + page.prefix + "/"
	fmt.Fprintln(stdout, address)
	fmt.Fprintln(stderr, "grapevine: the status page is at this address until Ctrl-C")
	if o.browser {
		if err := startBrowser(ctx, address); err != nil {
			printError(stderr, fmt.Errorf("open the address yourself: %w", err))
		}
	}
	server := &http.Server{Handler: page, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return 0, err
	}
	page.mu.Lock() // a request may still look for an agent
	defer page.mu.Unlock()
	o.found = nil // its way has been printed
	return 0, nil
}

// startBrowser does not wait for the browser, which stays when this program ends.
func startBrowser(ctx context.Context, address string) error {
	var command []string
	switch {
	case os.Getenv("BROWSER") != "":
		command = []string{os.Getenv("BROWSER")}
	case runtime.GOOS == "darwin":
		command = []string{"open"}
	case runtime.GOOS == "windows":
		command = []string{"rundll32", "url.dll,FileProtocolHandler"}
	case os.Getenv("DISPLAY") != "" || os.Getenv("WAYLAND_DISPLAY") != "":
		command = []string{"xdg-open"}
	default:
		return errors.New("there is no display for a browser")
	}
	cmd := exec.CommandContext(context.WithoutCancel(ctx), command[0], append(command[1:], address)...)
	if err := cmd.Start(); err != nil {
		return err
	}
	go func() { _ = cmd.Wait() }()
	return nil
}

// localPage passes on the requests of a browser to an agent. They may go through the API server with the user's
// credentials, so it passes on only what reads the page.
type localPage struct {
	prefix string // of all paths; a secret from other web sites, and from other users of this machine
	stderr io.Writer

	mu     sync.Mutex
	client *client
	agent  *endpoint // nil: one has to be found
}

// chooseAgent returns the agent that has answered, or finds one.
func (p *localPage) chooseAgent(ctx context.Context) (*endpoint, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.agent != nil {
		return p.agent, nil
	}
	before := p.client.found
	if err := p.client.get(ctx, web.StatusPath, new(diagnosis.Status)); err != nil {
		return nil, err
	}
	if p.client.found != before {
		p.client.printWay(p.stderr)
	}
	p.agent = new(p.client.lastAgent())
	return p.agent, nil
}

// drop makes the next request look for an agent.
func (p *localPage) drop(agent *endpoint) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.agent == agent {
		p.agent = nil
	}
}

// ServeHTTP implements http.Handler.
func (p *localPage) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Referrer-Policy", "no-referrer") // links to other sites would tell the prefix
	agentPath, hasPrefix := strings.CutPrefix(r.URL.Path, p.prefix+"/")
	host := hostaddr.Host(r.Host)
	isForThisHost := host == "127.0.0.1" || host == "localhost"
	staysAtAgent := path.Clean("/"+agentPath) == "/"+strings.TrimSuffix(agentPath, "/") && !strings.ContainsAny(agentPath, `%\`)
	switch {
	case !hasPrefix, !isForThisHost, !staysAtAgent:
		http.Error(w, "Use the address that grapevine open has printed.", http.StatusForbidden)
		return
	case r.Method != http.MethodGet:
		http.Error(w, "This address only shows the status page.", http.StatusMethodNotAllowed)
		return
	}
	agent, err := p.chooseAgent(r.Context())
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	p.proxyTo(agent, agentPath).ServeHTTP(w, r)
}

func (p *localPage) proxyTo(agent *endpoint, agentPath string) http.Handler {
	root := strings.TrimSuffix(path.Join("/", agent.url.Path), "/")
	return &httputil.ReverseProxy{
		Transport: agent.http.Transport,
		ErrorLog:  log.New(io.Discard, "", 0),
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL = &url.URL{Scheme: agent.url.Scheme, Host: agent.url.Host, Path: root + "/" + agentPath, RawQuery: r.In.URL.RawQuery}
			r.Out.Host = ""
			// Other headers of the browser, such as Impersonate-User, would speak to the API server.
			// Its proxy rewrites HTML, and cuts off the end if that is compressed.
			r.Out.Header = http.Header{"Accept": r.In.Header.Values("Accept"), "Accept-Encoding": {"identity"}}
			if password, ok := agent.url.User.Password(); ok {
				r.Out.SetBasicAuth(agent.url.User.Username(), password)
			}
			r.SetXForwarded() // so the agent refuses what it allows only on its node
		},
		ModifyResponse: func(response *http.Response) error {
			if response.StatusCode >= http.StatusNotFound { // the API server answers for a pod that is gone
				p.drop(agent)
			}
			if location, err := response.Location(); err == nil {
				response.Header.Set("Location", p.prefix+strings.TrimPrefix(location.RequestURI(), root))
			}
			return nil
		},
		ErrorHandler: func(w http.ResponseWriter, r *http.Request, _ error) {
			if r.Context().Err() == nil {
				p.drop(agent)
			}
			http.Error(w, fmt.Sprintf("The agent at %s does not answer. Reload to ask another one.", agent.name), http.StatusBadGateway)
		},
	}
}
