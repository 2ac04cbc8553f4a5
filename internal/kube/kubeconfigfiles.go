package kube

import (
	"cmp"
	"errors"
	"io/fs"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/grapevine-mesh/grapevine/internal/base/limited"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// maxKubeconfig is in bytes. The file of an administrator may have hundreds of clusters.
const maxKubeconfig = 8 << 20

// readKubeconfigs merges the files that can be parsed. As in kubectl, the first one that has a name decides.
// The loader of client-go has no limit on time or memory.
func (s source) readKubeconfigs() (*clientcmdapi.Config, error) {
	merged := clientcmdapi.NewConfig()
	var firstErr error
	for _, path := range s.kubeconfigs {
		config, err := s.readKubeconfig(s.files.ResolvedPath(path))
		switch {
		case isBeyondLimit(err):
			return nil, err
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			firstErr = cmp.Or(firstErr, err)
		default:
			merged.CurrentContext = cmp.Or(merged.CurrentContext, config.CurrentContext)
			addMissing(merged.Clusters, config.Clusters)
			addMissing(merged.AuthInfos, config.AuthInfos)
			addMissing(merged.Contexts, config.Contexts)
		}
	}
	if clientcmdapi.IsConfigEmpty(merged) {
		return nil, cmp.Or(firstErr, errors.New("it is missing or empty"))
	}
	return merged, nil
}

// ServerIn returns the URL in the current context of a kubeconfig of the node, and "" if it has none.
func ServerIn(files nodefiles.Files, kubeconfig string) string {
	config, err := source{files: files, kubeconfigs: []string{kubeconfig}}.readKubeconfigs()
	if err != nil {
		return ""
	}
	current := cmp.Or(config.Contexts[config.CurrentContext], clientcmdapi.NewContext())
	return cmp.Or(config.Clusters[current.Cluster], clientcmdapi.NewCluster()).Server
}

func addMissing[T any](to, from map[string]T) {
	for name, value := range from {
		if _, isTaken := to[name]; !isTaken {
			to[name] = value
		}
	}
}

func (s source) readKubeconfig(local string) (config *clientcmdapi.Config, _ error) {
	content, err := s.readFile(local, maxKubeconfig)
	if err != nil {
		return nil, err
	}
	err = limited.ObjectValues.Guard(content, func() (err error) {
		config, err = clientcmd.Load(content)
		return err
	})
	if err != nil {
		return nil, err
	}
	for _, cluster := range config.Clusters {
		cluster.LocationOfOrigin = local
	}
	for _, user := range config.AuthInfos {
		user.LocationOfOrigin = local
	}
	return config, clientcmd.ResolveLocalPaths(config)
}

func (s source) readFile(local string, limit int64) ([]byte, error) {
	return nodefiles.UseLocal(s.files, local, func(local string) ([]byte, error) { return limited.ReadFile(local, limit) })
}

// tryReferences returns an error if a file of the current context is beyond a limit. client-go reads them
// next, and reports all other errors.
func (s source) tryReferences(config *clientcmdapi.Config) error {
	current := cmp.Or(config.Contexts[config.CurrentContext], clientcmdapi.NewContext())
	cluster := cmp.Or(config.Clusters[current.Cluster], clientcmdapi.NewCluster())
	user := cmp.Or(config.AuthInfos[current.AuthInfo], clientcmdapi.NewAuthInfo())
	for _, local := range []string{cluster.CertificateAuthority, user.ClientCertificate, user.ClientKey, user.TokenFile} {
		if local == "" {
			continue
		}
		if _, err := s.readFile(local, limited.SettingsFile); isBeyondLimit(err) {
			return err
		}
	}
	return nil
}

func isBeyondLimit(err error) bool {
	return nodefiles.IsHang(err) || errors.As(err, new(limited.SizeError)) || errors.Is(err, limited.ErrTooComplex)
}
