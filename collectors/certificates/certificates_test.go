package certificates

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

const day = 24 * time.Hour

// fakeNode is the file system of a node.
type fakeNode struct {
	*testing.T
	root string
}

func (n fakeNode) write(path string, content ...string) {
	n.Helper()
	try.Must(n.T, os.MkdirAll(filepath.Dir(n.root+path), 0o700))
	try.Must(n.T, os.WriteFile(n.root+path, []byte(strings.Join(content, "\n")), 0o600))
}

func (n fakeNode) read(path string) string {
	n.Helper()
	content, err := os.ReadFile(n.root + path)
	try.Must(n.T, err)
	return string(content)
}

// readDER returns the first certificate of a PEM file in binary form.
func (n fakeNode) readDER(path string) string {
	n.Helper()
	block, _ := pem.Decode([]byte(n.read(path)))
	return string(block.Bytes)
}

// issue creates a CA and certificates of it in a directory. If a name begins with "-", the certificate
// has expired.
func (n fakeNode) issue(dir, ca string, names ...string) *real.PKI {
	n.Helper()
	pki, err := real.NewPKI(n.root+dir, ca)
	try.Must(n.T, err)
	for _, name := range names {
		var o real.CertOptions
		name, expired := strings.CutPrefix(name, "-")
		if expired {
			o.NotAfter = time.Now().Add(-3*day - time.Hour)
		}
		_, err = pki.Issue(name, o)
		try.Must(n.T, err)
	}
	return pki
}

// writeKubeconfig writes a file that contains the certificates.
func (n fakeNode) writeKubeconfig(path, ca, client string) {
	n.Helper()
	encoded := func(path string) string { return base64.StdEncoding.EncodeToString([]byte(n.read(path))) }
	n.write(path, "clusters:\n- cluster:", "    certificate-authority-data: "+encoded(ca), "users:\n- user:",
		"    client-certificate-data: "+encoded(client+".crt"), "    client-key-data: "+encoded(client+".key"))
}

func (n fakeNode) run(change func(*settings)) checktest.Seen {
	n.Helper()
	s := Check.Settings().(*settings)
	if change != nil {
		change(s)
	}
	env := checktest.Env()
	env.Files.Root = n.root
	env.Files.Proc = env.Files.Path("proc")
	return checktest.Start(n.T, s, env).Run(n.T)
}

const (
	pki     = "/etc/kubernetes/pki/"
	kubelet = "/var/lib/kubelet/pki/"
)

// newKubeadmNode returns a control plane node. Old certificates of the kubelet are still there.
func newKubeadmNode(t *testing.T) fakeNode {
	n := fakeNode{t, t.TempDir()}
	n.issue(pki, "kubernetes", "apiserver", "controller-manager", "-old")
	n.issue(pki+"etcd", "etcd-ca", "server")
	n.issue(kubelet, "node@1700000000", "-kubelet", "-kubelet-client-2025-01-01")
	n.write("/etc/kubernetes/manifests/kube-apiserver.yaml", "- --tls-cert-file="+pki+"apiserver.crt", "- --client-ca-file="+pki+"ca.crt",
		"- --etcd-cafile="+pki+"etcd/ca.crt", "- --service-account-key-file="+pki+"sa.pub", "- --audit-webhook-config-file=/in/the/container.conf")
	n.write("/etc/kubernetes/manifests/kube-controller-manager.yaml", "- --kubeconfig=/etc/kubernetes/controller-manager.conf")
	n.write("/etc/kubernetes/manifests/etcd.yaml", "- --cert-file="+pki+"etcd/server.crt", "- --trusted-ca-file="+pki+"etcd/ca.crt")
	n.writeKubeconfig("/etc/kubernetes/controller-manager.conf", pki+"ca.crt", pki+"controller-manager")
	n.write("/var/lib/kubelet/config.yaml", "authentication: {x509: {clientCAFile: "+pki+"ca.crt}}")
	n.write("/etc/kubernetes/kubelet.conf", "users:\n- user:\n    client-certificate: "+kubelet+"kubelet-client-current.pem")
	n.write(kubelet+"kubelet-client-2026-02-02.pem", n.read(pki+"controller-manager.crt"), n.read(pki+"controller-manager.key"))
	try.Must(t, os.Symlink(kubelet+"kubelet-client-2026-02-02.pem", n.root+kubelet+"kubelet-client-current.pem"))
	return n
}

// TestHealthyNodes has expired certificates on each node that are no longer used.
func TestHealthyNodes(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		node func(*testing.T) fakeNode
		want []string
	}{
		"kubeadm": {newKubeadmNode, []string{"/etc/kubernetes/controller-manager.conf", pki + "apiserver.crt", pki + "ca.crt", pki + "etcd/ca.crt", pki + "etcd/server.crt", kubelet + "kubelet-client-current.pem"}},
		"k3s": {func(t *testing.T) fakeNode {
			n := fakeNode{t, t.TempDir()}
			const tls, agent = "/var/lib/rancher/k3s/server/tls/", "/var/lib/rancher/k3s/agent/"
			n.issue(tls, "k3s-server-ca@1700000000", "serving-kube-apiserver", "-client-cloud-controller") // its name has changed since
			n.issue(agent, "k3s-client-ca@1700000000", "client-kubelet")
			n.write(agent+"kubelet.kubeconfig", "client-certificate: "+agent+"client-kubelet.crt")
			return n
		}, []string{"/var/lib/rancher/k3s/agent/client-kubelet.crt", "/var/lib/rancher/k3s/server/tls/serving-kube-apiserver.crt"}},
		"Kubespray": {func(t *testing.T) fakeNode {
			n := fakeNode{t, t.TempDir()}
			const ssl = "/etc/ssl/etcd/ssl/"
			n.issue(ssl, "etcd-ca", "member-node1", "-node-removed")
			n.write("/etc/etcd.env", "ETCD_TRUSTED_CA_FILE="+ssl+"ca.crt", "ETCD_CERT_FILE="+ssl+"member-node1.crt", "ETCD_KEY_FILE="+ssl+"member-node1.key")
			return n
		}, []string{"/etc/ssl/etcd/ssl/ca.crt", "/etc/ssl/etcd/ssl/member-node1.crt"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var subjects []string
			for _, v := range c.node(t).run(nil).Verdicts {
				subjects = append(subjects, v.Subject)
				if v.Status != health.OK {
					t.Errorf("%+v", v)
				}
			}
			slices.Sort(subjects)
			if !slices.Equal(subjects, c.want) {
				t.Errorf("checked %q", subjects)
			}
		})
	}
}

func TestFindings(t *testing.T) {
	t.Parallel()
	const api = pki + "apiserver.crt"
	for name, c := range map[string]struct {
		change func(fakeNode)
		path   string
		status health.Status
		words  string
	}{
		"expired, of Kubespray's etcd": {func(n fakeNode) {
			n.issue("/etc/ssl/etcd/ssl", "etcd-ca", "-member-node1")
			try.Must(n.T, os.Remove(n.root+"/etc/kubernetes/manifests/etcd.yaml"))
			n.write("/etc/etcd.env", "ETCD_CERT_FILE=/etc/ssl/etcd/ssl/member-node1.crt")
		}, "/etc/ssl/etcd/ssl/member-node1.crt", health.Critical, "expired 3 days ago: on "},
		"expired in a kubeconfig": {func(n fakeNode) {
			n.writeKubeconfig("/etc/kubernetes/controller-manager.conf", pki+"ca.crt", pki+"old")
		},
			"/etc/kubernetes/controller-manager.conf", health.Critical, "expired 3 days ago: on "},
		"CA replaced": {func(n fakeNode) { n.issue(pki, "kubernetes") }, api, health.Critical, "is not signed by its CA: the one in " + pki + "ca.crt has the same name, but another key"},
		"CA being rotated": {func(n fakeNode) {
			old := n.read(pki + "ca.crt")
			n.issue(pki, "kubernetes")
			n.write(pki+"ca.crt", n.read(pki+"ca.crt"), old)
		}, api, health.OK, ""},
		"another key": {func(n fakeNode) { n.write(pki+"apiserver.key", n.read(pki+"ca.key")) }, api, health.Critical, "does not match its private key"},
		"no key":      {func(n fakeNode) { try.Must(n.T, os.Remove(n.root+pki+"apiserver.key")) }, api, health.OK, ""},
		"large":       {func(n fakeNode) { n.write(api, strings.Repeat("# a bundle\n", 100_000)) }, api, health.Unknown, "is not checked: "},
		"empty":       {func(n fakeNode) { n.write(api) }, api, health.Critical, "cannot be used: it has no certificate in PEM format"},
		"malformed":   {func(n fakeNode) { n.write(api, "-----BEGIN CERTIFICATE-----\nYWJj\n-----END CERTIFICATE-----") }, api, health.Critical, "cannot be used: x509: malformed certificate"},
		"Windows line endings": {func(n fakeNode) {
			n.write(api, strings.ReplaceAll(n.read(api), "\n", "\r\n"))
		}, api, health.OK, ""},
		"a byte order mark": {func(n fakeNode) { n.write(api, "\uFEFF"+n.read(api)) }, api, health.Warning, "is unreadable for Kubernetes and etcd: it is saved as UTF-8 with a byte order mark"},
		"a byte order mark before a comment": {func(n fakeNode) {
			n.write(api, "\uFEFFsubject=kube-apiserver\r\n"+n.read(api))
		}, api, health.OK, ""},
		"binary": {func(n fakeNode) { n.write(api, n.readDER(api)) }, api, health.Warning, "it is saved as binary data (DER)"},
		"binary and expired": {func(n fakeNode) {
			n.write(api, n.readDER(pki+"old.crt"))
		}, api, health.Critical, "expired 3 days ago: on "},
		"a kubeconfig with a byte order mark": {func(n fakeNode) {
			const kubeconfig = "/etc/kubernetes/controller-manager.conf"
			n.write(kubeconfig, "\uFEFF"+strings.ReplaceAll(n.read(kubeconfig), "\n", "\r\n"))
		}, "/etc/kubernetes/controller-manager.conf", health.OK, ""},
		"expired, of administrators": {func(n fakeNode) {
			n.writeKubeconfig("/etc/kubernetes/admin.conf", pki+"ca.crt", pki+"old")
		}, "/etc/kubernetes/admin.conf", health.Warning, "expired 3 days ago: on "},
		"of administrators, with another key": {func(n fakeNode) {
			n.write(pki+"mixed.crt", n.read(api))
			n.write(pki+"mixed.key", n.read(pki+"old.key"))
			n.writeKubeconfig("/etc/kubernetes/admin.conf", pki+"ca.crt", pki+"mixed")
		}, "/etc/kubernetes/admin.conf", health.Warning, "does not match its private key"},
		"a directory": {func(n fakeNode) { try.Must(n.T, errors.Join(os.Remove(n.root+api), os.Mkdir(n.root+api, 0o700))) }, api, health.Critical, "is not a regular file"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := newKubeadmNode(t)
			c.change(n)
			got := n.run(nil)
			v := got.Expect(c.path, c.status, c.words)
			mayBeRenewal := strings.Contains(v.Reason, "private key") || strings.Contains(v.Reason, "cannot be used")
			if mayBeRenewal && !got.RepeatSoon {
				t.Error("the file is not read again soon")
			}
		})
	}
}

func TestTimeLeft(t *testing.T) {
	t.Parallel()
	n := fakeNode{t, t.TempDir()}
	authority := n.issue("/data", "own")
	begins := time.Now()
	ends := begins.Add(365 * day)
	_, err := authority.Issue("year", real.CertOptions{NotAfter: ends})
	try.Must(t, err)
	_, err = authority.Issue("day", real.CertOptions{NotAfter: begins.Add(day)})
	try.Must(t, err)
	s := Check.Settings().(*settings)
	s.Paths = []pattern{"/data/*r.crt", "/data/day.crt"}
	env := checktest.Env()
	env.Files.Root = n.root
	env.Files.Proc = env.Files.Path("proc")
	c := checktest.Start(t, s, env)
	for _, test := range []struct {
		now    time.Time
		path   string
		status health.Status
		words  string
	}{
		{begins.Add(-2 * time.Hour), "/data/year.crt", health.Critical, "is not valid yet: it will be on "},
		{ends.Add(-8 * day), "/data/year.crt", health.OK, ""},
		{ends.Add(-6*day - time.Hour), "/data/year.crt", health.Warning, "expires in 6 days: on "},
		{ends.Add(-20*time.Hour - time.Minute), "/data/year.crt", health.Critical, "expires in 20 h: on "},
		{begins.Add(20 * time.Hour), "/data/day.crt", health.OK, ""}, // renewed each day
		{begins.Add(23 * time.Hour), "/data/day.crt", health.Warning, "expires in 60 min"},
	} {
		c.Now = func() time.Time { return test.now }
		c.Run(t).Expect(test.path, test.status, test.words)
	}
}

func TestConfiguredPaths(t *testing.T) {
	t.Parallel()
	n := fakeNode{t, t.TempDir()}
	n.issue("/opt/certs/deep", "own", "one", "two", "-ignored")
	got := n.run(func(s *settings) {
		s.Paths = []pattern{"/opt/certs", "/opt/misspelt.crt"}
		s.Ignore = []pattern{"/opt/certs/deep/i*"}
	})
	for _, name := range []string{"ca", "one", "two"} {
		got.Expect("/opt/certs/deep/"+name+".crt", health.OK)
	}
	got.Expect("/opt/misspelt.crt", health.Warning, "does not exist")
	if len(got.Verdicts) != 4 {
		t.Errorf("%+v", got.Verdicts)
	}
	for i := range maxFiles {
		n.write(fmt.Sprintf("/opt/certs/%03d.crt", i), n.read("/opt/certs/deep/one.crt"))
	}
	n.run(func(s *settings) { s.Paths = []pattern{"/opt/certs/*.crt", "/opt/certs/deep/two.crt"} }).
		Expect("/opt/certs/deep/two.crt", health.Warning, "is not checked, and maybe others: at most 200 files are")
	s := Check.Settings().(*settings)
	for _, wrong := range []pattern{"etc/x", "/etc/*/x.crt", "/etc/["} {
		s.Paths = []pattern{wrong}
		if err := check.Validate(s); err == nil || !strings.HasPrefix(err.Error(), "paths.1: ") {
			t.Errorf("%s: %v", wrong, err)
		}
	}
	env := checktest.Env()
	env.Files.Root = t.TempDir()
	env.Files.Proc = env.Files.Path("proc")
	if _, err := Check.Settings().Start(env); !errors.Is(err, check.ErrAbsent) {
		t.Errorf("on a node without Kubernetes: %v", err)
	}
}

// A certificate is found under any name, in a directory and in the configuration of a component.
func TestFileNames(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"plain.crt", "My CA.pem", "*.example.org.crt", "Grüße.crt", "CN=x,O=y.crt", "a:b.crt", "OLD.CRT"} {
		n := fakeNode{t, t.TempDir()}
		n.issue("/issued", "own", "-old")
		n.write("/opt/certs/"+name, n.read("/issued/old.crt"))
		n.run(func(s *settings) { s.Paths = []pattern{"/opt/certs"} }).
			Expect("/opt/certs/"+name, health.Critical, "expired")
	}
	n := fakeNode{t, t.TempDir()}
	n.issue("/issued", "own", "-old")
	n.write("/opt/My CA/old one.crt", n.read("/issued/old.crt"))
	for _, reference := range []string{
		`users: [{user: {client-certificate: "/opt/My CA/old one.crt"}}]`,
		"    client-certificate: /opt/My CA/old one.crt\r\n    client-key: /x",
		"    - --tls-cert-file=/opt/My CA/old one.crt\n",
		`    - "--tls-cert-file=/opt/My CA/old one.crt"`,
	} {
		n.write("/etc/kubernetes/kubelet.conf", reference)
		n.run(nil).Expect("/opt/My CA/old one.crt", health.Critical, "expired")
	}
}

// TestDiskThatHangs goes on judging the other files.
func TestDiskThatHangs(t *testing.T) {
	t.Parallel()
	disk := real.NeedSlowDisk(t)
	authority, err := real.NewPKI(t.TempDir(), "own")
	try.Must(t, err)
	hangs := filepath.Join(disk.Dir, "etcd.crt")
	content, err := os.ReadFile(authority.CAFile())
	try.Must(t, err)
	try.Must(t, os.WriteFile(hangs, content, 0o600))
	s := Check.Settings().(*settings)
	s.Paths = []pattern{pattern(authority.CAFile()), pattern(hangs)}
	s.Timeout = time.Second
	c := checktest.Start(t, s, checktest.Env())
	c.Healthy(t)
	disk.Set(real.DiskFault{Hang: true})
	defer disk.Heal()
	got := c.Until(t, "the disk hangs", func(s checktest.Seen) bool {
		return s.Verdict(hangs).Subject != "" && s.Verdict(hangs).Status != health.OK
	})
	got.Expect(hangs, health.Unknown, "cannot be read: its disk has not responded for ")
	if other := got.Verdict(authority.CAFile()); other.Subject == "" || other.Status != health.OK {
		t.Errorf("the other file: %+v", other)
	}
}

// Certificates of kubelets and of authorities are renewed in other ways than the rest.
func TestForms(t *testing.T) {
	server := []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	client := []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	for want, leaf := range map[fault.Form]*x509.Certificate{
		fault.Authority:     nil,
		fault.KubeletClient: {Subject: pkix.Name{CommonName: "system:node:n1"}, ExtKeyUsage: client},
		fault.KubeletServer: {Subject: pkix.Name{CommonName: "system:node:n1"}, ExtKeyUsage: server},
		"":                  {Subject: pkix.Name{CommonName: "kube-apiserver"}, ExtKeyUsage: server},
	} {
		if got := (&file{parsed: parsed{leaf: leaf}}).form(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestExpiredCertificateBreaksItsUser(t *testing.T) {
	n := fakeNode{t, t.TempDir()}
	authority := n.issue("/data", "own")
	for _, name := range []string{"scheduler", "scheduler-backup"} {
		_, err := authority.Issue(name, real.CertOptions{NotAfter: time.Now().Add(day)})
		try.Must(t, err)
	}
	s := Check.Settings().(*settings)
	s.Paths = []pattern{"/data/scheduler*.crt", "/etcd/missing.crt"}
	env := checktest.Env()
	env.Files.Root = n.root
	env.Files.Proc = env.Files.Path("proc")
	c := checktest.Start(t, s, env)
	c.Now = func() time.Time { return time.Now().Add(2 * day) }
	got := c.Run(t)
	for _, test := range []struct {
		path   string
		status health.Status
		breaks []fault.Name
	}{
		{"/data/scheduler.crt", health.Critical, []fault.Name{fault.Scheduler}},
		{"/data/scheduler-backup.crt", health.Critical, nil},
		{"/etcd/missing.crt", health.Warning, []fault.Name{fault.Nothing}},
	} {
		if v := got.Expect(test.path, test.status); !slices.Equal(v.Breaks, test.breaks) {
			t.Errorf("%s breaks %q, want %q", test.path, v.Breaks, test.breaks)
		}
	}
}
