package kube

import (
	"cmp"
	"crypto/tls"
	"os"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// IsInPod reports whether this program runs in a pod. In a container that was started without Kubernetes it does not.
func IsInPod() bool { return os.Getenv("KUBERNETES_SERVICE_HOST") != "" || isStaticPod() }

// isStaticPod reports whether this program runs in the pod of deploy/static-pod.yaml. The kubelet sets the variables of
// Services in such a pod only if it has reached an API server before.
func isStaticPod() bool { return os.Getenv("GRAPEVINE_STATIC_POD") == "true" }

// HasServiceAccount reports whether this program runs in a pod that has a service account.
func HasServiceAccount() bool { return IsInPod() && !isStaticPod() }

// OnNode returns nil if this program runs on a node of a cluster: there is a kubelet, or the
// program runs in a pod. Otherwise the error wraps nodefiles.ErrAbsent.
func OnNode(files nodefiles.Files) error {
	if IsInPod() {
		return nil
	}
	return files.HasKubelet()
}

// NodeName returns the name of this node in the API, and whether it is certain. It is certain if
// it is configured here, or if it is in the certificate or the flags of the kubelet. Otherwise it
// is that of the host, which the kubelet registers in lower case.
func NodeName(files nodefiles.Files, configured, host string) (name string, certain bool) {
	if configured != "" {
		return configured, true
	}
	for _, kubeconfig := range kubeletSources(files, files.Kubeconfigs("")) {
		if name, ok := kubeconfig.readNodeName(); ok {
			return name, true
		}
	}
	override := files.Kubelet().Node
	return strings.ToLower(cmp.Or(override, host)), override != ""
}

// readNodeName returns the node to which a client certificate belongs.
func (s source) readNodeName() (string, bool) {
	found, err := s.read()
	if err != nil {
		return "", false
	}
	pair, err := tls.X509KeyPair(found.config.CertData, found.config.KeyData)
	if err != nil {
		return "", false
	}
	return strings.CutPrefix(pair.Leaf.Subject.CommonName, "system:node:")
}
