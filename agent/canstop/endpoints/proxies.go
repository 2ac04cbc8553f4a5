package endpoints

import (
	"path"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// The files of the packages, which Kubespray also uses, and those of KubeKey and kubeasz.
var (
	haproxyFiles = []string{"/etc/haproxy/haproxy.cfg", "/etc/haproxy/conf.d/*.cfg", "/etc/kubekey/haproxy/haproxy.cfg"}
	nginxFiles   = []string{"/etc/nginx/nginx.conf", "/etc/kube-lb/conf/kube-lb.conf"}
)

// maxNginxFiles limits the files that one configuration includes.
const maxNginxFiles = 100

// proxy is a part of the configuration of HAProxy or nginx.
type proxy struct {
	listens  []socket
	backends []string // hosts
}

func readProxies(files nodefiles.Files) []proxy {
	var lines [][]string
	for _, file := range files.Glob(haproxyFiles...) {
		lines = append(lines, readLines(files, file)...)
	}
	proxies := parseHAProxy(lines)
	for _, file := range files.Glob(nginxFiles...) {
		reader := nginxReader{files: files, directory: path.Dir(file)}
		proxies = append(proxies, parseNginx(reader.read(file))...)
	}
	return proxies
}

// parseSocket reads "6443", "*:6443", "10.0.0.1:6443", "[::1]:6443", and HAProxy's ":::6443" and "ipv4@10.0.0.1:6443".
func parseSocket(address string) socket {
	address = address[strings.Index(address, "@")+1:]
	colon := strings.LastIndex(address, ":")
	return socket{host: strings.Trim(address[:max(colon, 0)], "[]"), port: address[colon+1:]}
}

// backendHost returns the host of a backend, which need not have a port.
func backendHost(address string) string {
	if host := parseSocket(address).host; host != "" {
		return host
	}
	return address
}

// haproxySection is a frontend, a backend, or both in one.
type haproxySection struct {
	proxy
	uses []string // the names of backends
}

// parseHAProxy counts the servers of all backends that a frontend may choose, also those that are only a backup.
func parseHAProxy(lines [][]string) (proxies []proxy) {
	var frontends []*haproxySection
	backends := map[string]*haproxySection{}
	section := &haproxySection{}
	for _, words := range lines {
		keyword := words[0]
		values := words[1:]
		switch {
		case len(values) == 0:
		case keyword == "frontend":
			section = &haproxySection{}
			frontends = append(frontends, section)
		case keyword == "backend":
			section = &haproxySection{}
			backends[values[0]] = section
		case keyword == "listen":
			section = &haproxySection{}
			frontends = append(frontends, section)
			backends[values[0]] = section
		case keyword == "peers" || keyword == "ring": // they also have servers
			section = &haproxySection{}
		default:
			section.add(keyword, values)
		}
	}
	for _, frontend := range frontends {
		for _, name := range frontend.uses {
			if backend := backends[name]; backend != nil && backend != frontend {
				frontend.backends = append(frontend.backends, backend.backends...)
			}
		}
		proxies = append(proxies, frontend.proxy)
	}
	return proxies
}

func (s *haproxySection) add(keyword string, values []string) {
	switch {
	case keyword == "bind":
		for address := range strings.SplitSeq(values[0], ",") {
			s.listens = append(s.listens, parseSocket(address))
		}
	case keyword == "default_backend" || keyword == "use_backend":
		s.uses = append(s.uses, values[0])
	case keyword == "server" && len(values) > 1 && !slices.Contains(values[2:], "disabled"):
		s.backends = append(s.backends, backendHost(values[1]))
	}
}

// nginxReader reads a configuration with the files that it includes.
type nginxReader struct {
	files     nodefiles.Files
	directory string // of relative paths
	count     int    // of the files that it has read
}

// read returns the words of each directive. One that begins a block ends with "{", and the end of a block is "}".
func (r *nginxReader) read(file string) (directives [][]string) {
	r.count++
	if r.count > maxNginxFiles {
		return nil
	}
	content := strings.Join(slices.Concat(readLines(r.files, file)...), " ")
	content = strings.NewReplacer(";", "\n", "{", " {\n", "}", "\n}\n", `"`, "", "'", "").Replace(content)
	for line := range strings.Lines(content) {
		switch words := strings.Fields(line); {
		case len(words) == 2 && words[0] == "include":
			directives = append(directives, r.include(words[1])...)
		case len(words) > 0:
			directives = append(directives, words)
		}
	}
	return directives
}

func (r *nginxReader) include(pattern string) (directives [][]string) {
	if !path.IsAbs(pattern) {
		pattern = path.Join(r.directory, pattern)
	}
	for _, file := range r.files.Glob(pattern) {
		directives = append(directives, r.read(file)...)
	}
	return directives
}

// parseNginx reads the servers of the module stream: only they can pass on the client certificates of Kubernetes.
func parseNginx(directives [][]string) (proxies []proxy) {
	upstreams := map[string][]string{}
	var upstream string
	for _, words := range directives {
		if len(words) < 2 {
			continue
		}
		keyword := words[0]
		value := words[1]
		switch {
		case keyword == "upstream":
			upstream = value
		case keyword == "server" && value == "{":
			proxies = append(proxies, proxy{})
		case keyword == "server" && !slices.Contains(words, "down"):
			upstreams[upstream] = append(upstreams[upstream], backendHost(value))
		case len(proxies) == 0:
		case keyword == "listen":
			server := &proxies[len(proxies)-1]
			server.listens = append(server.listens, parseSocket(value))
		case keyword == "proxy_pass" && !strings.ContainsAny(value, "$/"): // no variable, and no URL of the module http
			proxies[len(proxies)-1].backends = []string{backendHost(value)}
		}
	}
	for i, p := range proxies {
		if len(p.backends) == 1 && upstreams[p.backends[0]] != nil {
			proxies[i].backends = upstreams[p.backends[0]]
		}
	}
	return proxies
}
