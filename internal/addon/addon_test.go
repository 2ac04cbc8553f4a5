package addon

import (
	"slices"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/distro"
)

func TestOfProcess(t *testing.T) {
	for want, names := range map[string][]string{
		"": {
			"", "nginx", "netdata", "etcdctl", "etcd-backup", "etcd-defrag", "kubelet-csr-app", "kube-proxy-expo", "kube-scheduler-",
			"docker", "docker-compose", "containerd-stre", "haproxy_exporte", "cilium", "canal", "kube-controlle", "k3sup",
			"kube-controller", "kube-controllers", "haproxy", "keepalived", "calico-typha", "cilium-operator", "coredns-exporte",
		},
		"etcd":                    {"etcd"},
		"kube-apiserver":          {"kube-apiserver", "k3s-server"},
		"kube-controller-manager": {"kube-controller-manager"},
		"kubelet":                 {"kubelet", "k3s-agent"},
		"runtime":                 {"containerd", "containerd-shim", "crio", "runc:[2:INIT]"},
		"docker":                  {"dockerd"},
		"ovn-kubernetes":          {"ovnkube", "ovn-k8s-cni-ove"},
		"aws-vpc-cni":             {"aws-k8s-agent"},
		"netd":                    {"netd"},
		"node-local-dns":          {"node-cache"},
	} {
		for _, name := range names {
			if got := OfProcess(name).Name; got != want {
				t.Errorf("%q is %q, want %q", name, got, want)
			}
		}
	}
}

func TestOfUnit(t *testing.T) {
	for want, units := range map[string][]string{
		"":        {"etcd-backup.service", "etcd.timer", "docker-cleanup.service", "netdata.service", "kube-controller.service", "k3s-upgrade.service"},
		"etcd":    {"etcd", "etcd.service", "etcd@1.service", "etcd-member.service"},
		"docker":  {"docker.service", "docker.socket"},
		"kubelet": {"kubelet.service", "rke2-agent.service", "snap.microk8s.daemon-kubelite.service"},
		"flannel": {"flanneld.service"},
		"haproxy": {"haproxy.service"},
	} {
		for _, unit := range units {
			if got := OfUnit(unit).Name; got != want {
				t.Errorf("%q is %q, want %q", unit, got, want)
			}
		}
	}
}

func TestOfPodByName(t *testing.T) {
	for want, names := range map[string][]string{
		"": {
			"netdata-x7k2p", "netdata-parent-0", "etcd-backup", "etcd-backup-cp-1", "etcd-backup-29612440-x2l7c", "etcd-defrag-xh469",
			"etcd-cp-2", "kubelet-csr-approver-6d94bc8694-hx2lk", "kubelet-x7k2p", "kube-proxy-exporter-x7k2p", "kube-proxy-check",
			"coredns-autoscaler-5655d66f64-9x2sq", "kube-dns-autoscaler-5655d66f64-9x2sq", "coredns-rbac-x7k2p",
			"rke2-coredns-rke2-coredns-autoscaler-54cfb678f-s77vd", "aws-node-termination-handler-x7k2p", "kube-ovn-pinger-8cmjp",
			"haproxy-ingress-x7k2p", "kube-vip-cloud-provider-85fd9b9cf7-n24fd", "weave-scope-agent-x7k2p", "docker-registry-0",
			"coredns-exporter-x7k2p", "my-flannel-ui-x7k2p", "haproxy-6d94bc8694-hx2lk", "keepalived-x7k2p", "nginx-proxy-6d94bc8694-hx2lk", "etcd-0",
			"etcd-29612440-x2l7c", "calico-typha-9d9d8b8f-px87z", "calico-kube-controllers-9d9d8b8f-px87z", "tigera-operator-9d9d8b8f-px87z",
			"cilium-operator-6d94bc8694-hx2lk", "antrea-controller-6d94bc8694-hx2lk",
		},
		"etcd":           {"etcd-cp-1", "etcd-cp-1.example.org", "etcd-events-cp-1", "etcd-manager-main-cp-1"},
		"kube-scheduler": {"kube-scheduler-cp-1"},
		"kube-proxy":     {"kube-proxy-q2td8", "kube-proxy-cp-1"},
		"coredns":        {"coredns-745ff54dc-kzptf", "coredns-0", "rke2-coredns-rke2-coredns-867d6d5c55-jpgjg", "dns-default-8j8s5"},
		"node-local-dns": {"node-local-dns-m7dmp", "nodelocaldns-m7dmp"},
		"calico":         {"calico-node-vq5bx"},
		"canal":          {"canal-tfcdw", "rke2-canal-nft4l"},
		"cilium":         {"cilium-x7k2p", "anetd-krj2z"},
		"flannel":        {"kube-flannel-ds-7xk2p", "kube-flannel-ds-amd64-9b4zg"},
		"kube-ovn":       {"kube-ovn-cni-bvj4b"},
		"metrics-server": {"metrics-server-v0.4.5-bbb794dcc-ngnl4", "rke2-metrics-server-75866c5bb5-t6f62"},
		"haproxy":        {"haproxy-cp-1"},
		"nginx-proxy":    {"nginx-proxy-cp-1"},
	} {
		for _, name := range names {
			for _, node := range []string{"cp-1", "CP-1.example.org"} {
				if got := OfPod(Pod{Name: name, Node: node}).Name; got != want {
					t.Errorf("%s on %s is %q, want %q", name, node, got, want)
				}
			}
		}
	}
}

func TestOfPodByOwnerAndLabel(t *testing.T) {
	for pod, want := range map[*Pod]Function{
		{Name: "coredns-2-x7k2p", Workload: "coredns"}:            DNS,
		{Name: "etcd-snpsht-x7k2p", Workload: "etcd-snpsht"}:      Nothing,
		{Name: "resolver-x7k2p", App: "kube-dns"}:                 DNS,
		{Name: "node-local-dns-x7k2p", App: "kube-dns"}:           DNSCache,
		{Name: "autoscaler-x7k2p", App: "kube-dns-autoscaler"}:    Nothing,
		{Name: "kube-proxy-gke-pool-928c9f65-h9zh", Node: "cp-1"}: Nothing,
		{Name: "etcd-0", Node: "0", Workload: "etcd"}:             Nothing,
		{Name: "kube-multus-ds-x7k2p"}:                            SecondaryNetworks,

		{Name: "kube-router-x7k2p", Args: []string{"--run-router=false", "--run-service-proxy=false"}}: NetworkPolicies,
		{Name: "kube-router-x7k2p", Args: []string{"--run-router=true", "--run-service-proxy=false"}}:  PodNetwork,
		{Name: "kube-router-x7k2p", Args: []string{"--run-router=false", "--run-service-proxy=true"}}:  PodNetwork,
	} {
		if got := OfPod(*pod).Provides; got != want {
			t.Errorf("%+v provides %d, want %d", pod, got, want)
		}
	}
}

func TestOfImages(t *testing.T) {
	for _, test := range []struct{ image, arg, want string }{
		{"registry.example/ingress-nginx/controller:v1.11.2@sha256:d5f8", "", "ingress-nginx"},
		{"mirror:5000/metallb/speaker", "", "metallb"},
		{"rancher/klipper-lb:v0.4.9", "", "servicelb"},
		{"traefik:v3.1", "--providers.kubernetesIngress=true", "traefik"},
		{"projectcontour/contour:v1.30.0", "shutdown-manager", "contour"},

		{"traefik:v3.1", "--providers.file.directory=/rules", ""},
		{"projectcontour/contour:v1.30.0", "serve", ""},
		{"registry.example/ingress-nginx/kube-webhook-certgen:v1.4.3", "", ""},
		{"shop/my-haproxy-ingress", "", ""},
		{"nginx:1.27", "", ""},
		{"haproxy:3.0", "", ""},
	} {
		if got := OfImages(Pod{Images: []string{"sidecar", test.image}, Args: []string{test.arg}}).Name; got != test.want {
			t.Errorf("%s %s is %q, want %q", test.image, test.arg, got, test.want)
		}
	}
}

// A name that two programs declare would hide the second one.
func TestEachNameLeadsToItsProgram(t *testing.T) {
	for _, a := range known {
		if a.Name == "" || a.Provides == Nothing {
			t.Errorf("%+v needs a name and a function", a)
		}
		if a.MayProvide != Nothing && len(a.Processes) == 0 {
			t.Errorf("%s needs the process that may provide the second function", a.Name)
		}
		expect := func(name string, got *Addon) {
			if got != a {
				t.Errorf("%s of %s is taken for %q", name, a.Name, got.Name)
			}
		}
		for _, name := range a.Workloads {
			expect(name, OfPod(Pod{Name: name + "-x7k2p"}))
			expect(name, Named(name))
		}
		for _, name := range a.StaticPods {
			expect(name, OfPod(Pod{Name: name + "-n1", Node: "n1"}))
		}
		for _, name := range slices.Concat(a.StaticPods, a.Operators) {
			expect(name, Named(name))
		}
		for _, name := range a.Processes {
			if cut := CutByKernel(name); cut != ambiguousProcess {
				expect(name, OfProcess(cut))
			}
		}
		for _, name := range slices.Concat(a.Processes, a.Units) {
			expect(name, OfUnit(name+".service"))
			expect(name, Named(name))
		}
	}
}

func TestNamesOfInstallationsAreKnown(t *testing.T) {
	for _, d := range distro.All {
		for alias, usual := range d.Aliases {
			if Named(alias) == Unknown {
				t.Errorf("%s: %s stands for %s, which no program declares", d.Name, alias, usual)
			}
		}
		for process, program := range d.Processes {
			if Named(process).Name != string(program) {
				t.Errorf("%s: %s is not taken for %s", d.Name, process, program)
			}
		}
	}
}

func TestNamespaces(t *testing.T) {
	all := Namespaces()
	for _, namespace := range []string{"kube-system", "kube-flannel", "calico-system", "cilium", "ovn-kubernetes", "openshift-dns", "openshift-ovn-kubernetes"} {
		if !slices.Contains(all, namespace) {
			t.Errorf("%q lack %s", all, namespace)
		}
	}
}
