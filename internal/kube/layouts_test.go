package kube

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"k8s.io/utils/ptr"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// nodeInfo is what the agent learns about Kubernetes from the files of a node.
type nodeInfo struct {
	server    string
	node      string
	healthURL string
	dns       string // ClusterDNS, ClusterDomain and ResolvConf
	runtime   string
	scheduler string // "manifest", "without manifest" or "absent"
}

// TestLayouts reads the files of nodes as installers leave them.
func TestLayouts(t *testing.T) {
	const (
		kubeletHealth = "http://127.0.0.1:10248"
		containerd    = "unix:///run/containerd/containerd.sock"
	)
	for layout, want := range map[string]nodeInfo{
		"kubeadm": {
			server: "10.0.0.10:6443", node: "worker-1", healthURL: kubeletHealth,
			dns: "[10.96.0.10 fd00:96::a] cluster.local /run/real.conf", runtime: containerd, scheduler: "manifest",
		},
		"flatcar-ipv6": {
			server: "[fd00::1]:6443", node: "worker-1", healthURL: "http://[::1]:10248",
			dns: "[fd00:96::a]  /run/systemd/resolve/resolv.conf", scheduler: "absent",
		},
		"k3s-server": {
			server: "127.0.0.1:6444", node: "worker-1", healthURL: kubeletHealth,
			dns: "[169.254.20.10]  ", runtime: "unix:///run/k3s/containerd/containerd.sock", scheduler: "without manifest",
		},
		"k3s-worker": {
			server: "127.0.0.1:6444", node: "worker-1", healthURL: kubeletHealth,
			dns: "[]  ", scheduler: "absent",
		},
		"rke2-server": {
			server: "127.0.0.1:6443", node: "worker-1", healthURL: kubeletHealth,
			dns: "[10.43.0.10]  ", scheduler: "manifest",
		},
		"rke2-worker": {
			server: "127.0.0.1:6443", node: "worker-1", healthURL: kubeletHealth,
			dns: "[]  ", scheduler: "absent",
		},
		"kubespray": {
			server: "localhost:6443", node: "worker-1", healthURL: kubeletHealth,
			dns: "[169.254.25.10]  ", runtime: "unix:///var/run/crio/crio.sock", scheduler: "absent",
		},
		"talos": {
			server: "10.0.0.10:6443", node: "worker-1", healthURL: kubeletHealth,
			dns: "[10.96.0.10]  ", runtime: containerd, scheduler: "without manifest",
		},
		"eks": {
			server: "ABC.eks.amazonaws.com:443", node: "ip-10-0-0-7.ec2.internal",
			dns: "[169.254.20.10]  ", scheduler: "absent",
		},
		"k0s": {
			server: "localhost:6443", node: "pi-master", healthURL: kubeletHealth,
			dns: "[10.96.0.10]  ", scheduler: "absent",
		},
	} {
		t.Run(layout, func(t *testing.T) {
			hideUserCredentials(t)
			files := nodefiles.Files{Root: t.TempDir()}
			try.Must(t, os.CopyFS(files.Root, os.DirFS("../node/nodefiles/testdata/"+layout)))
			writeCertificates(t, files.Root, "worker-1")
			if err := files.HasKubelet(); err != nil {
				t.Error(err)
			}
			if got := readNodeInfo(t, files); got != want {
				t.Errorf("got  %+v\nwant %+v", got, want)
			}
		})
	}
}

func readNodeInfo(t *testing.T, files nodefiles.Files) nodeInfo {
	t.Helper()
	client := openClient(t, "", files)
	const hostName = "Pi-Master"
	name, isCertain := NodeName(files, "", hostName)
	if isCertain != (name != "pi-master") {
		t.Errorf("node %s, certain: %v", name, isCertain)
	}
	kubelet := files.Kubelet()
	info := nodeInfo{
		server:    client.Host(t.Context()),
		node:      name,
		healthURL: kubelet.HealthURL(),
		dns:       fmt.Sprint(kubelet.ClusterDNS, " ", kubelet.ClusterDomain, " ", ptr.Deref(kubelet.ResolvConf, "")),
		runtime:   kubelet.ContainerRuntimeEndpoint,
	}
	instance, err := files.StaticPod("kube-scheduler")
	switch {
	case err != nil:
		info.scheduler = "absent"
	case instance.Embedded:
		info.scheduler = "without manifest"
	default:
		info.scheduler = "manifest"
	}
	return info
}

var certificatePath = regexp.MustCompile(`client-(?:certificate|key): ([^,}]+)`)

// writeCertificates writes the client certificates that the kubeconfigs below root name.
func writeCertificates(t *testing.T, root, node string) {
	t.Helper()
	authority, err := real.NewPKI(t.TempDir(), "CA")
	try.Must(t, err)
	certificate, err := authority.Issue("system:node:"+node, real.CertOptions{})
	try.Must(t, err)
	pem := readFile(t, certificate.CertFile) + readFile(t, certificate.KeyFile)
	try.Must(t, filepath.WalkDir(root, func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		for _, match := range certificatePath.FindAllStringSubmatch(readFile(t, path), -1) {
			writeFile(t, filepath.Join(root, match[1]), pem)
		}
		return nil
	}))
}

// What changes a node is never done with the rights of an administrator.
func TestNodeCredentials(t *testing.T) {
	files := nodefiles.Files{Root: "../node/nodefiles/testdata/kubeadm"}
	t.Setenv("KUBECONFIG", "layouts_test.go") // some file
	t.Setenv("KUBERNETES_SERVICE_HOST", "10.96.0.1")
	if got := fmt.Sprint(findSources(Options{Node: true, Files: files})); got != "[/etc/kubernetes/kubelet.conf service account]" {
		t.Errorf("the credentials of the node are %s", got)
	}
}
