package kube

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	stdlog "log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-kit/log"

	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// formatKubeconfig returns a kubeconfig for a server. user has the fields of its user.
func formatKubeconfig(server, user string) string {
	return fmt.Sprintf("{apiVersion: v1, kind: Config, current-context: c, contexts: [{name: c, context: {cluster: c, user: u}}], "+
		"clusters: [{name: c, cluster: {server: %q, insecure-skip-tls-verify: true}}], users: [{name: u, user: {%s}}]}", server, user)
}

// loginProgram returns the field of a user whose credentials come from a shell script.
func loginProgram(script string) string {
	return fmt.Sprintf("exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: sh, args: [-c, %q]}", script)
}

// startTLSServer starts a server that asks for client certificates.
func startTLSServer(t *testing.T, handler http.HandlerFunc) *httptest.Server {
	server := httptest.NewUnstartedServer(handler)
	server.TLS = &tls.Config{ClientAuth: tls.RequestClientCert}
	server.Config.ErrorLog = stdlog.New(io.Discard, "", 0) // failed handshakes are expected
	server.StartTLS()
	t.Cleanup(server.Close)
	return server
}

// namedObject is an object whose name is the user that the server has seen.
type namedObject struct{ Metadata struct{ Name string } }

// TestCredentials has nodes with several kubeconfigs, of which some do not work.
func TestCredentials(t *testing.T) {
	api := startTLSServer(t, func(w http.ResponseWriter, r *http.Request) {
		user := r.Header.Get("Authorization")
		if strings.Contains(user, "old") {
			w.WriteHeader(http.StatusUnauthorized)
		}
		fmt.Fprintf(w, `{"metadata": {"name": %q}}`, user)
	})
	const (
		userConfig    = "home/.kube/config"
		kubeletConfig = "root/etc/kubernetes/kubelet.conf"
		adminConfig   = "root/etc/kubernetes/admin.conf"
	)
	withToken := func(token string) string { return formatKubeconfig(api.URL, "token: "+token) }
	withProgram := func(script string) string { return formatKubeconfig(api.URL, loginProgram(script)) }
	for name, c := range map[string]struct {
		files map[string]string
		want  string // the user that the server has seen, or the error
	}{
		"none": {
			want: "not on this node",
		},
		"the user has one for another cluster": {
			files: map[string]string{userConfig: withToken("me"), kubeletConfig: withToken("node")},
			want:  "Bearer node",
		},
		"one from Windows": {
			files: map[string]string{userConfig: "\uFEFF" + strings.ReplaceAll(withToken("me"), ", ", ",\r\n ")},
			want:  "Bearer me",
		},
		"one that Windows PowerShell has written": {
			files: map[string]string{userConfig: encodeUTF16(withToken("me"))},
			want:  "Bearer me",
		},
		"a broken one": {
			files: map[string]string{kubeletConfig: "{", userConfig: withToken("me")},
			want:  "Bearer me",
		},
		"only an empty one": {
			files: map[string]string{kubeletConfig: ""},
			want:  "no credentials: /etc/kubernetes/kubelet.conf: it is missing or empty",
		},
		"rejected ones": {
			files: map[string]string{userConfig: withToken("old-1"), kubeletConfig: withToken("old-2"), adminConfig: withToken("admin")},
			want:  "Bearer admin",
		},
		"only rejected ones": {
			files: map[string]string{userConfig: withToken("old-1"), kubeletConfig: withToken("old-2")},
			want:  "the API server rejected the credentials: 401",
		},
		"another authority": {
			files: map[string]string{
				kubeletConfig: strings.Replace(withToken("node"), "insecure-skip-tls-verify: true", "", 1),
				userConfig:    withToken("me"),
			},
			want: "Bearer me",
		},
		"a token in a file": {
			files: map[string]string{kubeletConfig: formatKubeconfig(api.URL, "tokenFile: /run/token"), "root/run/token": "file"},
			want:  "Bearer file",
		},
		"a program": {
			files: map[string]string{kubeletConfig: withProgram(`echo '{"status": {"token": "eks"}}'; sleep 60 &`)},
			want:  "Bearer eks",
		},
		"a missing program": {
			files: map[string]string{
				userConfig: formatKubeconfig(api.URL, "exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: kubelogin}"),
			},
			want: `"kubelogin": executable file not found`,
		},
		"a program that hangs": {
			files: map[string]string{userConfig: withProgram("sleep 60 & wait"), adminConfig: withToken("admin")},
			want:  "Bearer admin",
		},
		"a program with too much output": {
			files: map[string]string{userConfig: withProgram(`printf '%70000s{"status": {"token": "late"}}'`)},
			want:  "sh printed more than the limit of 64 KiB",
		},
		"a program that fails": {
			files: map[string]string{userConfig: withProgram("echo expired >&2; exit 1")},
			want:  "sh failed: expired",
		},
	} {
		t.Run(name, func(t *testing.T) {
			hideUserCredentials(t)
			dir := t.TempDir()
			for path, content := range c.files {
				writeFile(t, filepath.Join(dir, path), content)
			}
			t.Setenv("HOME", filepath.Join(dir, "home"))
			got, err := getObject(t, nodefiles.Files{Root: filepath.Join(dir, "root")})
			if result := got.Metadata.Name + fmt.Sprint(err); !strings.Contains(result, c.want) {
				t.Errorf("got %s, want %s", result, c.want)
			}
		})
	}
}

// encodeUTF16 encodes ASCII text with a byte order mark.
func encodeUTF16(text string) string {
	encoded := "\xFF\xFE"
	for _, char := range text {
		encoded += string(char) + "\x00"
	}
	return encoded
}

func getObject(t *testing.T, files nodefiles.Files) (object namedObject, err error) {
	client, err := New(Options{Files: files, Logger: log.NewNopLogger()})
	if err != nil {
		return object, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	err = client.Get(ctx, "/", &object)
	return object, err
}

// TestRenewedCertificate replaces the certificate of the kubelet as the kubelet does: a symbolic
// link in the root of the node leads to another file.
func TestRenewedCertificate(t *testing.T) {
	hideUserCredentials(t)
	api := startTLSServer(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"metadata": {"name": %q}}`, r.TLS.PeerCertificates[0].Subject.CommonName)
	})
	const pkiDir = "/var/lib/kubelet/pki"
	root := t.TempDir()
	link := filepath.Join(pkiDir, "kubelet-client-current.pem")
	kubeconfig := filepath.Join(root, "etc/kubernetes/kubelet.conf")
	linkCertificate := func(node string) {
		t.Helper()
		file := filepath.Join(pkiDir, node+".pem")
		_ = os.Remove(filepath.Join(root, link)) // does not exist at first
		writeFile(t, kubeconfig, formatKubeconfig(api.URL, "client-certificate: "+file+", client-key: "+file))
		writeCertificates(t, root, node)
		writeFile(t, kubeconfig, formatKubeconfig(api.URL, "client-certificate: "+link+", client-key: "+link))
		try.Must(t, os.Symlink(file, filepath.Join(root, link)))
	}
	linkCertificate("worker-1")
	client := openClient(t, "", nodefiles.Files{Root: root})
	expectNode := func(node string) {
		t.Helper()
		var got namedObject
		if err := client.Get(t.Context(), "/", &got); err != nil || got.Metadata.Name != "system:node:"+node {
			t.Errorf("%+v, %v, want %s", got, err, node)
		}
	}
	expectNode("worker-1")
	linkCertificate("worker-2")
	client.credentials.nextFileCheck = time.Time{}
	expectNode("worker-2")
	writeFile(t, kubeconfig, "garbage")
	client.credentials.nextFileCheck = time.Time{}
	expectNode("worker-2")
}

// A certificate that was saved with a byte order mark belongs to the same node.
func TestCertificateFromWindows(t *testing.T) {
	hideUserCredentials(t)
	const file = "/etc/kubernetes/worker.pem"
	root := t.TempDir()
	writeFile(t, filepath.Join(root, "etc/kubernetes/kubelet.conf"), formatKubeconfig("https://127.0.0.1:1", "client-certificate: "+file+", client-key: "+file))
	writeCertificates(t, root, "worker-1")
	writeFile(t, filepath.Join(root, file), "\uFEFF"+readFile(t, filepath.Join(root, file)))
	if name, certain := NodeName(nodefiles.Files{Root: root}, "", "host"); name != "worker-1" || !certain {
		t.Errorf("node %s, certain: %v", name, certain)
	}
}
