package nodefiles

import (
	"os"
	"slices"
	"testing"

	"github.com/grapevine-mesh/grapevine/test/try"
)

// TestKubelet has each usual way to configure a kubelet.
func TestKubelet(t *testing.T) {
	const (
		mainFile  = "/var/lib/kubelet/config.yaml"
		flagFile  = "/var/lib/kubelet/kubeadm-flags.env"
		dropInDir = "/var/lib/rancher/k3s/agent/etc/kubelet.conf.d/"
		notSet    = "not set"
	)
	for name, c := range map[string]struct {
		files          map[string]string
		wantFile       string
		wantResolvConf string
		wantDNS        string // the first server
		wantDomain     string
	}{
		"nothing": {
			wantResolvConf: notSet,
		},
		"a file": {
			files:          map[string]string{mainFile: "clusterDNS: [10.96.0.10]\nclusterDomain: a.local\nresolvConf: /run/a"},
			wantFile:       mainFile,
			wantResolvConf: "/run/a",
			wantDNS:        "10.96.0.10",
			wantDomain:     "a.local",
		},
		"pods get no resolvers": {
			files:          map[string]string{mainFile: `resolvConf: ""`},
			wantFile:       mainFile,
			wantResolvConf: "",
		},
		"the last drop-in file overrides others": {
			files: map[string]string{
				dropInDir + "00-k3s-defaults.conf": "clusterDNS: [10.43.0.10]\nclusterDomain: a.local",
				dropInDir + "50-ours.conf":         "clusterDNS: [10.43.0.11]",
			},
			wantFile:       dropInDir + "50-ours.conf",
			wantResolvConf: notSet,
			wantDNS:        "10.43.0.11",
			wantDomain:     "a.local",
		},
		"a broken drop-in file": {
			files: map[string]string{
				dropInDir + "1.conf": "clusterDomain: a.local",
				dropInDir + "2.conf": "{",
			},
			wantFile:       dropInDir + "1.conf",
			wantResolvConf: notSet,
			wantDomain:     "a.local",
		},
		"flags of kubeadm override the file": {
			files: map[string]string{
				mainFile: "resolvConf: /run/a",
				flagFile: `KUBELET_KUBEADM_ARGS="--v=2 --resolv-conf=/run/b --cluster-dns=10.96.0.11,10.96.0.12"`,
			},
			wantFile:       mainFile,
			wantResolvConf: "/run/b",
			wantDNS:        "10.96.0.11",
		},
		"flags of the operator override those of kubeadm": {
			files: map[string]string{
				flagFile:               `KUBELET_KUBEADM_ARGS="--resolv-conf=/run/a"`,
				"/etc/default/kubelet": "# KUBELET_EXTRA_ARGS=--resolv-conf=/run/b\nKUBELET_EXTRA_ARGS=--resolv-conf /run/c --fail-swap-on=false\n",
			},
			wantResolvConf: "/run/c",
		},
		"flags name the file and the directory of drop-in files": {
			files: map[string]string{
				"/etc/kubernetes/kubelet.env":         "KUBELET_ARGS=\"--config=/etc/kubernetes/kubelet-config.yaml \\\n--config-dir=/etc/more\"",
				"/etc/kubernetes/kubelet-config.yaml": "clusterDomain: a.local\nclusterDNS: [169.254.25.10]",
				"/etc/more/1.conf":                    "clusterDomain: b.local",
			},
			wantFile:       "/etc/more/1.conf",
			wantResolvConf: notSet,
			wantDNS:        "169.254.25.10",
			wantDomain:     "b.local",
		},
	} {
		t.Run(name, func(t *testing.T) {
			config := newNode(t, c.files).Kubelet()
			resolvConf := notSet
			if config.ResolvConf != nil {
				resolvConf = *config.ResolvConf
			}
			dns := ""
			if len(config.ClusterDNS) > 0 {
				dns = config.ClusterDNS[0]
			}
			if config.File != c.wantFile || resolvConf != c.wantResolvConf || dns != c.wantDNS || config.ClusterDomain != c.wantDomain {
				t.Errorf("%+v, resolvConf %s", config, resolvConf)
			}
		})
	}
}

func TestHealthURL(t *testing.T) {
	for want, config := range map[string]KubeletConfig{
		"http://127.0.0.1:10248": {},
		"http://127.0.0.1:1":     {HealthzBindAddress: "0.0.0.0", HealthzPort: new(1)},
		"http://[::1]:10248":     {HealthzBindAddress: "::1"},
		"":                       {HealthzPort: new(0)},
	} {
		if got := config.HealthURL(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestStandalone(t *testing.T) {
	const (
		config     = "/var/lib/kubelet/config.yaml"
		kubeconfig = "/etc/kubernetes/kubelet.conf"
	)
	for name, c := range map[string]struct {
		files          map[string]string
		wantHasKubelet bool
		wantStandalone bool
	}{
		"no kubelet":    {nil, false, false},
		"external etcd": {map[string]string{config: ""}, true, true},
		"in a cluster":  {map[string]string{config: "", kubeconfig: ""}, true, false},
	} {
		node := newNode(t, c.files)
		hasKubelet := node.HasKubelet() == nil
		if hasKubelet != c.wantHasKubelet || node.Standalone() != c.wantStandalone {
			t.Errorf("%s: has a kubelet: %v, standalone: %v", name, hasKubelet, node.Standalone())
		}
	}
}

// The running kubelet knows its settings better than the files of the usual installers.
func TestRunningKubelet(t *testing.T) {
	files := process("kubelet", "0::/system.slice/kubelet.service",
		[]string{"/opt/kubelet", "--config=/opt/kubelet.yaml", "--kubeconfig", "/opt/kubeconfig", "--hostname-override=n1"}, nil)
	files["/opt/kubelet.yaml"] = "healthzPort: 1"
	files["/opt/kubeconfig"] = ""
	files["/etc/default/kubelet"] = "KUBELET_EXTRA_ARGS=--hostname-override=old"
	node := newNode(t, files)
	config := node.Kubelet()
	if config.Node != "n1" || config.HealthURL() != "http://127.0.0.1:1" {
		t.Errorf("%+v", config)
	}
	if found := node.Kubeconfigs("").Kubelet; !slices.Equal(found, []string{"/opt/kubeconfig"}) {
		t.Errorf("kubeconfigs: %v", found)
	}
}

func TestKubeletFollowsChanges(t *testing.T) {
	const file, flags = "/var/lib/kubelet/config.yaml", "/var/lib/kubelet/kubeadm-flags.env"
	node := newNode(t, map[string]string{file: ""})
	for _, step := range []struct{ file, content, wantDomain string }{
		{file, "clusterDomain: a.local", "a.local"},
		{file, "clusterDomain: b.local", "b.local"},
		{flags, `KUBELET_KUBEADM_ARGS="--cluster-domain=c.local"`, "c.local"},
		{flags, "", "b.local"},
	} {
		try.Must(t, os.WriteFile(node.Path(step.file), []byte(step.content), 0o600))
		if got := node.Kubelet().ClusterDomain; got != step.wantDomain {
			t.Errorf("after %q, the domain is %q, want %q", step.content, got, step.wantDomain)
		}
	}
}
