package endpoints

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// resolver resolves names as the programs of the node do. The agent in a pod has only an old copy of /etc/hosts.
type resolver struct {
	files    nodefiles.Files
	lookup   func(ctx context.Context, name string) ([]string, error)
	earlier  map[string][]string
	resolved map[string][]string
}

func newResolver(files nodefiles.Files, lookup func(context.Context, string) ([]string, error), earlier map[string][]string) *resolver {
	if lookup == nil {
		lookup = net.DefaultResolver.LookupHost
	}
	return &resolver{files: files, lookup: lookup, earlier: earlier, resolved: map[string][]string{}}
}

// resolve returns the IP addresses of a host, or the host itself if none is known.
func (r *resolver) resolve(ctx context.Context, host string) []string {
	if _, err := netip.ParseAddr(host); err == nil {
		return []string{host}
	}
	if host == "localhost" {
		return []string{"127.0.0.1"}
	}
	if r.resolved[host] == nil {
		r.resolved[host] = r.resolveName(ctx, host)
	}
	return r.resolved[host]
}

func (r *resolver) resolveName(ctx context.Context, name string) []string {
	if addresses := r.inHostsFile(name); len(addresses) > 0 {
		return addresses
	}
	if addresses, _ := r.lookup(ctx, name); len(addresses) > 0 { // the check apiserver reports a failure
		return addresses
	}
	if addresses := r.earlier[name]; len(addresses) > 0 {
		return addresses
	}
	return []string{name}
}

func (r *resolver) inHostsFile(name string) (addresses []string) {
	isName := func(word string) bool { return strings.EqualFold(word, strings.TrimSuffix(name, ".")) }
	for _, words := range readLines(r.files, "/etc/hosts") {
		if slices.ContainsFunc(words[1:], isName) {
			addresses = append(addresses, words[0])
		}
	}
	return addresses
}

// readLines returns the words of each line that has any, without comments. A file that cannot be read has none.
func readLines(files nodefiles.Files, file string) (lines [][]string) {
	content, _ := files.Read(file)
	for line := range strings.Lines(string(content)) {
		line, _, _ = strings.Cut(line, "#")
		if words := strings.Fields(line); len(words) > 0 {
			lines = append(lines, words)
		}
	}
	return lines
}
