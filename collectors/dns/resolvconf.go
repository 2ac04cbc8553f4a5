package dns

import (
	"bytes"
	"errors"
	"io/fs"
	"net/netip"
	"path"

	"github.com/miekg/dns"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/plaintext"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

const resolvConf = "/etc/resolv.conf"

// resolvFile is a file in the format of /etc/resolv.conf.
type resolvFile struct {
	path    string
	forPods bool // whether the kubelet gives it to pods with dnsPolicy Default, such as CoreDNS
	servers []netip.AddrPort
	flaw    string // why programs on Linux do not find all servers; empty if they do
	err     error  // why it could not be read
}

// readResolvFiles reads the file for programs on the node, and the one for pods if that is another one.
func (c *checker) readResolvFiles(kubelet nodefiles.KubeletConfig) []resolvFile {
	pathForPods := resolvConf
	if kubelet.ResolvConf != nil {
		pathForPods = path.Clean(*kubelet.ResolvConf)
	}
	hasKubelet := kubelet.File != "" || kubelet.ResolvConf != nil
	node := c.readResolvFile(resolvConf)
	node.forPods = hasKubelet && pathForPods == resolvConf
	var files []resolvFile
	if node.forPods || !errors.Is(node.err, fs.ErrNotExist) {
		files = append(files, node)
	}
	if pathForPods != resolvConf && path.IsAbs(pathForPods) { // an empty setting means that pods get no file
		pods := c.readResolvFile(pathForPods)
		pods.forPods = true
		files = append(files, pods)
	}
	return files
}

func (c *checker) readResolvFile(path string) resolvFile {
	content, err := c.env.Files.ReadUnchanged(path)
	f := resolvFile{path: path, flaw: findFlaw(content), err: err}
	if conf, err := dns.ClientConfigFromReader(bytes.NewReader(plaintext.Decode(content))); err == nil {
		f.servers = c.withPort(conf.Servers)
	}
	return f
}

// lostLine matches a line that the C library ignores or misreads: a setting after a byte order mark, or one that
// ends with a carriage return.
var lostLine = lazy.MustCompile(`(?m)^\x{FEFF}[a-z]|^[a-z].*\r$`)

// findFlaw returns what keeps the C library from reading all lines of a resolv.conf.
func findFlaw(content []byte) string {
	encoding := plaintext.EncodingOf(content)
	switch {
	case encoding == plaintext.UTF16:
		return "is saved as UTF-16"
	case !lostLine.Match(content):
		return ""
	case encoding == plaintext.UTF8WithMark:
		return "begins with a byte order mark"
	}
	return "has Windows line endings"
}
