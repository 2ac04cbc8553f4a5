package inventory

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// pair is a certificate with its key.
type pair struct {
	template *x509.Certificate
	signer   ed25519.PrivateKey
	crt, key string
}

// newPair returns an authority if there is no issuer. The certificate is valid for 300 days.
func newPair(t *testing.T, issuer *pair, daysLeft int, names ...string) *pair {
	public, private, _ := ed25519.GenerateKey(nil)
	end := time.Now().AddDate(0, 0, daysLeft)
	p := &pair{signer: private, template: &x509.Certificate{
		Subject: pkix.Name{CommonName: fmt.Sprint(issuer == nil)}, DNSNames: names, NotBefore: end.AddDate(0, 0, -300), NotAfter: end,
		IsCA: issuer == nil, BasicConstraintsValid: true, SubjectKeyId: public[:20],
	}}
	if issuer == nil {
		issuer = p
	}
	certificate, err := x509.CreateCertificate(rand.Reader, p.template, issuer.template, public, issuer.signer)
	if err != nil {
		t.Fatal(err)
	}
	key, _ := x509.MarshalPKCS8PrivateKey(private)
	p.crt = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}))
	p.key = string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
	return p
}

func kubeconfig(server, certificate, key string) string {
	encode := base64.StdEncoding.EncodeToString
	return fmt.Sprintf("clusters:\n- cluster: {server: %s}\nusers:\n- user:\n    client-certificate-data: %s\n    client-key-data: %s\n",
		server, encode([]byte(certificate)), encode([]byte(key)))
}

func TestCredentials(t *testing.T) {
	const (
		crt, key = "/etc/kubernetes/pki/apiserver.crt", "/etc/kubernetes/pki/apiserver.key"
		caCrt    = "/etc/kubernetes/pki/ca.crt"
		config   = "/etc/kubernetes/scheduler.conf"
		ofK3s    = "/var/lib/rancher/k3s/agent/serving-kubelet.crt"
		oldOfK3s = "/var/lib/rancher/k3s/agent/client-kube-proxy.crt"
	)
	type contents map[string]string
	ca, otherCA := newPair(t, nil, 200), newPair(t, nil, 200)
	first, renewed := newPair(t, ca, 200, "a", "b"), newPair(t, ca, 299, "b", "a")
	fewerNames, foreign, expired := newPair(t, ca, 299, "a"), newPair(t, otherCA, 299, "a", "b"), newPair(t, ca, -1, "a", "b")
	installed := contents{
		crt: first.crt, key: first.key, caCrt: ca.crt, config: kubeconfig("a", first.crt, first.key),
		ofK3s: first.crt, oldOfK3s: expired.crt, "/etc/kubernetes/pki/sa.key": first.key,
	}
	for name, test := range map[string]struct {
		written contents
		want    string
		isEdit  bool // it may explain a fault
	}{
		"the same content":       {installed, "", false},
		"issued at a start":      {contents{ofK3s: renewed.crt}, "", false},
		"renewed at a start":     {contents{oldOfK3s: renewed.crt}, oldOfK3s + " (replaced)", true},
		"renewed":                {contents{crt: renewed.crt, key: renewed.key}, crt + " (renewed)", false},
		"a renewed kubeconfig":   {contents{config: kubeconfig("a", renewed.crt, renewed.key)}, config + " (renewed)", false},
		"another server":         {contents{config: kubeconfig("b", first.crt, first.key)}, config + " (setting clusters.cluster.server changed)", true},
		"a key of another user":  {contents{config: kubeconfig("a", first.crt, renewed.key)}, config + " (its key does not match its certificate)", true},
		"only the key":           {contents{key: renewed.key}, key + " (does not match apiserver.crt)", true},
		"a name is missing":      {contents{crt: fewerNames.crt, key: fewerNames.key}, crt + " (certificate names changed)", true},
		"another issuer":         {contents{crt: foreign.crt, key: foreign.key}, crt + " (certificate issuer changed)", true},
		"another authority":      {contents{caCrt: otherCA.crt}, caCrt + " (certificate key changed)", true},
		"from a backup":          {contents{crt: expired.crt, key: expired.key}, crt + " (replaced by a certificate that has expired)", true},
		"a certificate is empty": {contents{crt: ""}, crt + " (replaced)", true},
	} {
		tracker := newTracker(t)
		write := func(all contents) {
			for name, content := range all {
				file := tracker.cfg.Files.Path(name)
				if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
					t.Fatal(err)
				}
			}
		}
		write(installed)
		tracker.state = newState()
		edit(t, tracker, "true")
		write(test.written)
		tracker = New(tracker.cfg)
		got := edit(t, tracker, "true")
		if isEdit := len(tracker.state.edits) > 0; !slices.Equal(got, slices.DeleteFunc([]string{test.want}, isEmpty)) || isEdit != test.isEdit {
			t.Errorf("%s: got %q, edit: %v; want %q", name, got, isEdit, test.want)
		}
	}
}

func isEmpty(s string) bool { return s == "" }

func TestRenewalByItsProgram(t *testing.T) {
	before := issue{Expires: noon.Add(time.Hour), Due: noon}
	for now, want := range map[time.Time]string{noon.Add(-1): "", noon: "renewed"} {
		if got := describeRenewal(before, issue{Expires: noon.Add(2 * time.Hour)}, now); got != want {
			t.Errorf("at %v: got %q, want %q", now, got, want)
		}
	}
}

// Version 0.3.0 knows only the field digest of an item.
func TestCredentialsAfterAnUpgrade(t *testing.T) {
	tracker := newTracker(t)
	const downgrade = `sed -i -E 's/"(content|stamp)":"[^"]*",//g; s/,"issue":\{[^}]*\}//g' inventory.json; `
	got := edit(t, New(tracker.cfg), downgrade+"touch etc/kubernetes/kubelet.conf")
	if !slices.Equal(got, []string{"/etc/kubernetes/kubelet.conf (written again)"}) {
		t.Errorf("got %q", got)
	}
}
