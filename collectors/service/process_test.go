package service

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestFindReplacement(t *testing.T) {
	for name, test := range map[string]struct {
		processes  []string
		logs, want string
	}{
		"Cilium":                         {[]string{"cilium-agent", "cilium-operator"}, "", "cilium-agent"},
		"a name that the kernel has cut": {[]string{"openshift-sdn-n"}, "", "openshift-sdn-n"},
		"two candidates":                 {[]string{"kube-router", "calico-node"}, "", "calico-node or kube-router"},
		"a plugin without Services":      {[]string{"flanneld"}, "", ""},
		"kube-proxy runs":                {[]string{"calico-node", "kube-proxy"}, "", ""},
		"its pod has no container yet":   {[]string{"calico-node"}, "kube-system_kube-proxy-x7k2p_0a", ""},
		"its static pod has crashed":     {[]string{"calico-node"}, "kube-system_kube-proxy-another-name_0a/kube-proxy", ""},
		"an exporter":                    {[]string{"calico-node"}, "kube-system_kube-proxy-exporter-x7k2p_0a/exporter", "calico-node"},
	} {
		files := nodefiles.Files{Root: t.TempDir(), Proc: t.TempDir()}
		try.Must(t, os.MkdirAll(files.Path("/var/log/pods/"+test.logs), 0o700))
		for i, process := range test.processes {
			directory := filepath.Join(files.Proc, strconv.Itoa(i+1))
			try.Must(t, os.Mkdir(directory, 0o700))
			try.Must(t, os.WriteFile(filepath.Join(directory, "comm"), []byte(process+"\n"), 0o600))
		}
		if got := findReplacement(files); got != test.want {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}
