package kube

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/grapevine-mesh/grapevine/internal/base/pki"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// errNoCredentials is for nodes without any source of credentials.
var errNoCredentials = fmt.Errorf("credentials for an API server are %w: there is no $KUBECONFIG, ~/.kube/config, service account or kubeconfig of an installer", nodefiles.ErrAbsent)

// source is where credentials come from: kubeconfigs, which are merged, or the service account of
// the pod if there are none.
type source struct {
	files       nodefiles.Files // to which the paths of the kubeconfigs and the paths in them belong
	kubeconfigs []string
	volumes     nodefiles.Volumes // if the paths in them are those of a container
	isKubelet   bool
}

// String returns the name of the source for messages.
func (s source) String() string {
	return cmp.Or(strings.Join(s.kubeconfigs, ", "), "service account")
}

// findSources lists the sources that exist, in the order of preference. A configured kubeconfig
// is the only one. Options.ServiceAccount and Options.Node leave out others. Otherwise they are:
//
//  1. the kubeconfigs of the component Options.Program
//  2. $KUBECONFIG
//  3. the kubeconfigs of the kubelet; with Options.Admin they come last
//  4. ~/.kube/config, which may be for another cluster
//  5. the service account of the pod
//  6. the kubeconfigs of an administrator on this node
func findSources(o Options) []source {
	hasAccount := HasServiceAccount()
	switch {
	case o.Kubeconfig != "":
		return []source{localSource(filepath.SplitList(o.Kubeconfig)...)}
	case o.ServiceAccount && hasAccount:
		return []source{localSource()}
	case o.ServiceAccount:
		return nil
	}
	onNode := o.Files.Kubeconfigs(o.Program)
	if o.Node {
		sources := kubeletSources(o.Files, onNode)
		if hasAccount {
			sources = append(sources, localSource())
		}
		return sources
	}
	sources := componentSources(o, onNode.Component)
	if paths := filepath.SplitList(os.Getenv(clientcmd.RecommendedConfigPathEnvVar)); slices.ContainsFunc(paths, exists) {
		sources = append(sources, localSource(paths...))
	}
	if !o.Admin {
		sources = append(sources, kubeletSources(o.Files, onNode)...)
	}
	if home, err := os.UserHomeDir(); err == nil {
		if path := filepath.Join(home, ".kube", "config"); exists(path) {
			sources = append(sources, localSource(path))
		}
	}
	if hasAccount {
		sources = append(sources, localSource())
	}
	sources = append(sources, nodeSources(o.Files, onNode.Admin)...)
	if o.Admin {
		sources = append(sources, kubeletSources(o.Files, onNode)...)
	}
	return sources
}

// componentSources returns the usual kubeconfigs of the component Options.Program or, without any, the one that its flags name.
func componentSources(o Options, usual []string) []source {
	if o.Program == "" || len(usual) > 0 {
		return nodeSources(o.Files, usual)
	}
	path, volumes := o.Files.KubeconfigOf(o.Program)
	if path == "" {
		return nil
	}
	return []source{{files: o.Files, kubeconfigs: []string{path}, volumes: volumes}}
}

// localSource returns a source whose paths are those of this program, which may run in a container.
func localSource(kubeconfigs ...string) source {
	for i := range kubeconfigs {
		if path, err := filepath.Abs(kubeconfigs[i]); err == nil {
			kubeconfigs[i] = path
		}
	}
	return source{files: nodefiles.Files{Root: "/"}, kubeconfigs: kubeconfigs}
}

// nodeSources returns a source for each kubeconfig of the node.
func nodeSources(files nodefiles.Files, kubeconfigs []string) []source {
	var sources []source
	for _, path := range kubeconfigs {
		sources = append(sources, source{files: files, kubeconfigs: []string{path}})
	}
	return sources
}

// kubeletSources returns a source for each kubeconfig of the kubelet.
func kubeletSources(files nodefiles.Files, onNode nodefiles.KubeconfigPaths) []source {
	sources := nodeSources(files, onNode.Kubelet)
	for i := range sources {
		sources[i].isKubelet = true
	}
	return sources
}

// exists reports whether there is a file, even if this user may not see it.
func exists(path string) bool {
	_, err := nodefiles.UseLocal(nodefiles.Default(), path, os.Stat)
	return !errors.Is(err, os.ErrNotExist)
}

// mayHave is like exists for a path of the source.
func (s source) mayHave(path string) bool {
	_, err := s.files.Follow(path)
	return !errors.Is(err, os.ErrNotExist)
}

// readServiceAccount is replaced by tests: the paths of its files are fixed.
var readServiceAccount = rest.InClusterConfig

// read reads the credentials of a source. Their HTTP client has only its configuration.
func (s source) read() (*credentials, error) {
	found := &credentials{source: s, httpClient: &httpClient{}}
	if len(s.kubeconfigs) == 0 {
		var err error
		found.config, err = readServiceAccount() // client-go reads the token again when it changes
		return found, err
	}
	merged, err := s.readKubeconfigs()
	if err != nil {
		return nil, err
	}
	for _, cluster := range merged.Clusters {
		found.relocateFiles(clientcmd.GetClusterFileReferences(cluster))
	}
	for _, user := range merged.AuthInfos {
		found.relocateFiles(clientcmd.GetAuthInfoFileReferences(user))
	}
	if err := s.tryReferences(merged); err != nil {
		return nil, err
	}
	found.fingerprint, _ = found.fingerprintFiles() // if it is not complete, the files are read again
	found.config, err = nodefiles.UseLocal(s.files, s.files.ResolvedPath(s.kubeconfigs[0]), func(string) (*rest.Config, error) {
		config, err := clientcmd.NewDefaultClientConfig(*merged, &clientcmd.ConfigOverrides{}).ClientConfig()
		if err != nil {
			return nil, err
		}
		return config, loadTLSFiles(config)
	})
	return found, err
}

// loadTLSFiles reads the files with certificates and keys that a configuration names.
func loadTLSFiles(config *rest.Config) error {
	if err := rest.LoadTLSFiles(config); err != nil {
		return err
	}
	config.CAData = pki.ToPEM(config.CAData)
	config.CertData = pki.ToPEM(config.CertData)
	config.KeyData = pki.ToPEM(config.KeyData)
	return nil
}

// relocateFiles replaces paths of the node by those where this program finds the files.
func (c *credentials) relocateFiles(references []*string) {
	root := c.source.files.Root
	for _, reference := range references {
		if *reference == "" {
			continue
		}
		path := "/" + strings.TrimPrefix(strings.TrimPrefix(*reference, root), "/")
		if onNode := c.source.volumes.OnNode(path); onNode != path && c.source.mayHave(onNode) {
			path = onNode
		}
		c.referencedFiles = append(c.referencedFiles, path)
		*reference = c.source.files.ResolvedPath(path)
	}
}
