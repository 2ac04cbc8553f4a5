package certificates

import (
	"bytes"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/plaintext"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// maxFiles limits the files that are read, and with them the series. A control plane node
// of kubeadm has about 30, of which 15 hold certificates.
const maxFiles = 200

// errTooMany is the error of the first file that is not read.
var errTooMany = errors.New("too many files")

const extension = `\.(?:crt|pem|cert|cer|conf|kubeconfig)`

var (
	// reference finds the paths of certificates, and of more configuration files.
	reference = lazy.MustCompile(`/[\pL\pN_./@+-]+` + extension + `\b`)
	// delimitedReference finds paths with spaces and other special characters: in quotes, or as the value of a
	// flag or key that ends with its line.
	delimitedReference = lazy.MustCompile(`(?m)"(/[^"\n]+` + extension + `)"|'(/[^'\n]+` + extension + `)'|(?:=|: )(/[^"'\n]+` + extension + `)["']?$`)
	// configReference finds the configuration files and kubeconfigs of components, which may have any name.
	configReference = lazy.MustCompile(`(?:--config|--config-file|--openshift-config|ETCD_CONFIG_FILE|kubeconfig"?)[=:\s]+["']?(/[^\s"',}]+)`)
	// publicCAs matches the bundles of the operating system. They are large, and Go cannot parse all their certificates.
	publicCAs = lazy.MustCompile(`/(?:ca-certificates\.crt|tls-ca-bundle\.pem|(?:trusted-ca-bundle|tls/certs)/ca-bundle\.crt)$`)
	// fileName matches the names of such files, whatever is before the extension.
	fileName = lazy.MustCompile(`(?i)` + extension + `$`)
)

// findReferences returns the paths that a configuration file names.
func findReferences(content string) []string {
	content = withoutEmbedded(content)
	paths := reference.FindAllString(content, -1)
	for _, match := range delimitedReference.FindAllStringSubmatch(content, -1) {
		paths = append(paths, match[1]+match[2]+match[3]) // two of them are empty
	}
	for _, match := range configReference.FindAllStringSubmatch(content, -1) {
		paths = append(paths, match[1])
	}
	for i := range paths {
		paths[i] = strings.Clone(paths[i]) // they are kept, and the rest of the content may be secret
	}
	return slices.DeleteFunc(paths, publicCAs.MatchString)
}

// withoutEmbedded leaves out the certificates and keys in a kubeconfig, which would take most of the time of a search.
func withoutEmbedded(content string) string {
	var kept strings.Builder
	for line := range strings.Lines(content) {
		isEmbedded := strings.Contains(line, "-data: ") && !strings.Contains(line, ",")
		if !isEmbedded {
			kept.WriteString(line)
		}
	}
	return kept.String()
}

// scanner reads files, and the files that are named in them.
type scanner struct {
	files  nodefiles.Files
	ignore []pattern
	memos  *memos

	queue  []string
	queued map[string]bool // also those that are no longer in the queue
	read   map[string]bool // paths without symbolic links: Kubespray has both /etc/kubernetes/ssl and pki
	found  []*file

	volumes map[string]nodefiles.Volumes // of the container that reads a file
}

// readFiles reads the configuration of all components, and the files to which it leads. Then it
// reads the configured paths.
func (c *checker) readFiles(files nodefiles.Files) []*file {
	s := &scanner{files: files, ignore: c.Ignore, memos: &c.memos, queued: map[string]bool{}, read: map[string]bool{}}
	s.addComponents()
	var adminFiles []string
	for _, layout := range files.Layouts() {
		adminFiles = append(adminFiles, layout.Admin)
		patterns := []string{layout.KubeletConfig, layout.Kubelet, layout.Scheduler, layout.Controller, layout.Admin}
		for _, p := range append(patterns, layout.Certificates...) {
			if path.IsAbs(p) { // others are empty
				s.add(s.expand(p)...)
			}
		}
	}
	for _, etcd := range files.EtcdMembers() {
		s.add(etcd.Config, etcd.CA, etcd.Cert)
	}
	s.readQueue(false)
	for _, p := range c.Paths {
		s.add(s.expand(string(p))...)
	}
	s.readQueue(true)
	for _, f := range s.found {
		f.forAdmins = slices.Contains(adminFiles, f.path)
	}
	return s.found
}

// addComponents adds the files with which the static pods and the running components are started.
func (s *scanner) addComponents() {
	s.volumes = make(map[string]nodefiles.Volumes)
	invocations, unreadable := s.files.Invocations()
	for _, invocation := range invocations {
		s.addReferences(strings.Join(invocation.Words, "\n"), invocation.Volumes)
	}
	s.add(unreadable...)
	s.add(s.files.Kubeconfigs("").Kubelet...)
}

// addReferences adds the files that are named in the settings of a program with these volumes.
func (s *scanner) addReferences(settings string, volumes nodefiles.Volumes) {
	for _, name := range s.memos.references.get(func() []string { return findReferences(settings) }, []byte(settings)) {
		if onNode := volumes.OnNode(name); !s.queued[onNode] {
			s.volumes[onNode] = volumes
			s.add(onNode)
		}
	}
}

func (s *scanner) add(paths ...string) {
	for _, p := range paths {
		if !s.queued[p] {
			s.queued[p] = true
			s.queue = append(s.queue, p)
		}
	}
}

// readQueue ends when the queue is empty or too many files have been read. configured says that the
// user has named the files.
func (s *scanner) readQueue(configured bool) {
	for ; len(s.queue) > 0; s.queue = s.queue[1:] {
		name := s.queue[0]
		if matchesAny(s.ignore, name) {
			continue
		}
		resolved, err := s.files.Follow(name)
		if s.read[resolved] {
			continue
		}
		if len(s.read) == maxFiles {
			s.found = append(s.found, &file{path: name, parsed: parsed{err: errTooMany}})
			return
		}
		f := &file{path: name, configured: configured, parsed: parsed{err: err}}
		if err == nil {
			s.read[resolved] = true
			f.err = s.readFile(f)
		}
		isExpected := configured || shouldBeReadable(f)
		isBroken := f.err != nil && isExpected
		if f.certs != nil || isBroken {
			s.found = append(s.found, f)
		}
	}
}

// readFile also adds the files that are named in the file.
func (s *scanner) readFile(f *file) error {
	content, err := s.files.ReadUnchanged(f.path)
	if err != nil {
		return err
	}
	if !bytes.HasPrefix(content, []byte("-----BEGIN")) { // it has more than certificates
		s.addReferences(string(plaintext.Decode(content)), s.volumes[f.path])
	}
	f.parsed = s.memos.contents.get(func() (p parsed) {
		p.err = p.parse(content)
		return p
	}, content)
	if f.err == nil && f.leaf != nil && !f.hasKey {
		keys := f.readKeys(s.files)
		f.wrongKey = !s.memos.keyMatches.get(func() bool { return f.matchesKey(keys) }, f.leaf.Raw, keys)
	}
	return f.err
}

// shouldBeReadable reports whether the error of a file that is named in another one is a problem.
// Such a file may exist only in a container, and need not be a certificate.
func shouldBeReadable(f *file) bool {
	isCertificate := path.Ext(f.path) == ".crt" && !errors.Is(f.err, fs.ErrNotExist)
	return isCertificate || errors.Is(f.err, fs.ErrPermission) || nodefiles.IsHang(f.err)
}

// expand returns the files that match a pattern or that are in a directory. For any other path it
// returns the path itself.
func (s *scanner) expand(pattern string) []string {
	if _, err := s.files.Follow(path.Dir(pattern)); err != nil {
		return []string{pattern} // reading it will return the reason
	}
	if hasWildcards(path.Base(pattern)) {
		return s.files.Glob(pattern)
	}
	if info, err := s.files.Optional().Stat(pattern); err != nil || !info.IsDir() {
		return []string{pattern}
	}
	return s.appendFiles(nil, pattern)
}

// appendFiles appends the files in and below a directory that may have certificates. It skips what cannot be read.
func (s *scanner) appendFiles(found []string, directory string) []string {
	entries, _ := s.files.ReadDir(directory)
	for _, entry := range entries {
		name := path.Join(directory, entry.Name())
		switch {
		case len(found) > maxFiles:
			return found
		case entry.IsDir():
			found = s.appendFiles(found, name)
		case fileName.MatchString(name):
			found = append(found, name)
		}
	}
	return found
}
