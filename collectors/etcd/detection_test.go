package etcd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/real"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// The member on this node is found by the files that the usual installers write.
func TestDetection(t *testing.T) {
	pki, err := real.NewPKI(t.TempDir(), "etcd-ca")
	try.Must(t, err)
	port, err := real.FreePort()
	try.Must(t, err)
	// As in k3s: the client port accepts only gRPC.
	cluster := real.NeedEtcd(t, real.EtcdOptions{PKI: pki, ExtraArgs: []string{"--listen-client-http-urls=https://127.0.0.1:" + strconv.Itoa(port)}})
	clientURL := cluster.Members[0].ClientURL
	host := hosts(cluster)[0]

	const k3sConfig = "var/lib/rancher/k3s/server/db/etcd/config"
	for _, test := range []struct {
		name     string
		file     string
		content  string
		endpoint check.URL // in the settings
		subject  string
		status   health.Status
		reason   string
	}{
		{
			name:    "k3s",
			file:    k3sConfig,
			content: fmt.Sprintf("listen-client-urls: %s\nlisten-metrics-urls: %s", clientURL, cluster.Members[0].MetricsURL),
			subject: host,
			status:  health.OK,
		},
		{
			name:     "k3s, and an endpoint for which its certificates are needed",
			file:     k3sConfig,
			endpoint: check.URL(clientURL),
			subject:  host,
			status:   health.Unknown,
			reason:   "does not export its disk latency",
		},
		{
			name:    "kubeadm with IPv6, without readable certificates",
			file:    "etc/kubernetes/manifests/etcd.yaml",
			content: `spec: {containers: [{command: [etcd, "--listen-client-urls=https://[::1]:2379,https://[2001:db8::11]:2379"]}]}`,
			subject: "[::1]:2379",
			status:  health.Unknown,
			reason:  "cannot be checked: reading CA file: ",
		},
		{
			name:    "Kubespray, without readable certificates",
			file:    "etc/etcd.env",
			content: "ETCD_LISTEN_CLIENT_URLS=https://192.0.2.11:2379,https://127.0.0.1:2379\nETCD_TRUSTED_CA_FILE=/etc/ssl/etcd/ssl/ca.pem\n",
			subject: "127.0.0.1:2379",
			status:  health.Unknown,
			reason:  "/etc/ssl/etcd/ssl/ca.pem: no such file or directory; set ca_file, cert_file and key_file",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			env := checktest.Env()
			env.Files.Root = t.TempDir()
			env.Files.Proc = env.Files.Path("proc")
			writeFile(t, env.Files.Path(test.file), []byte(test.content))
			const k3sTLS = "var/lib/rancher/k3s/server/tls/etcd/"
			copyFile(t, pki.CAFile(), env.Files.Path(k3sTLS+"server-ca.crt"))
			copyFile(t, cluster.ClientCert.CertFile, env.Files.Path(k3sTLS+"client.crt"))
			copyFile(t, cluster.ClientCert.KeyFile, env.Files.Path(k3sTLS+"client.key"))
			s := patientSettings(new(real.Etcd), nil)
			if test.endpoint != "" {
				s.Endpoints = []check.URL{test.endpoint}
			}
			checktest.Start(t, s, env).Run(t).Expect(test.subject, test.status, test.reason)
		})
	}
}

func TestNodeWithoutEtcd(t *testing.T) {
	env := checktest.Env()
	env.Files.Root = t.TempDir()
	env.Files.Proc = env.Files.Path("proc")
	if _, err := Check.Settings().Start(env); !errors.Is(err, check.ErrAbsent) {
		t.Errorf("got the error %v, want ErrAbsent", err)
	}
}

// After kubeadm reset nobody expects a member. One whose manifest was moved away has only stopped.
func TestRemovedMember(t *testing.T) {
	const manifest = "/etc/kubernetes/manifests/etcd.yaml"
	const data = "/var/lib/etcd/member/wal/0.wal"
	env := checktest.Node(t, map[string]string{manifest: "", data: ""})
	checker := checktest.Start(t, Check.Settings(), env)
	try.Must(t, os.Remove(env.Files.Path(manifest)))
	checker.Run(t).Expect("127.0.0.1:2379", health.Unknown, "cannot be checked") // it has no certificates
	try.Must(t, os.RemoveAll(env.Files.Path("/var/lib/etcd/member")))
	if got := checker.Run(t); len(got.Verdicts) > 0 {
		t.Errorf("%+v", got.Verdicts)
	}
}

func copyFile(t *testing.T, from, to string) {
	t.Helper()
	content, err := os.ReadFile(from)
	try.Must(t, err)
	writeFile(t, to, content)
}

func writeFile(t *testing.T, path string, content []byte) {
	t.Helper()
	try.Must(t, os.MkdirAll(filepath.Dir(path), 0o700))
	try.Must(t, os.WriteFile(path, content, 0o600))
}
