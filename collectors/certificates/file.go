package certificates

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/plaintext"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// file is a file that holds certificates. It does not keep private keys.
type file struct {
	path       string
	configured bool // by the user, for any program; others are for components of Kubernetes
	forAdmins  bool // only people use it, with kubectl
	parsed
}

// parsed is what follows from the content of a file.
type parsed struct {
	err        error               // why its certificates cannot be used
	certs      []*x509.Certificate // of CAs, unless there is a leaf
	leaf       *x509.Certificate   // the first that is not of a CA
	format     string              // that Kubernetes and etcd cannot read; empty if they can
	hasKey     bool
	wrongKey   bool
	kubeconfig bool
}

// embedded finds certificates and keys in a kubeconfig, in YAML or JSON.
var embedded = lazy.MustCompile(`(?:certificate-authority|client-certificate|client-key)-data"?:\s*"?([A-Za-z0-9+/=]+)`)

// parse reads the certificates of a file in PEM or DER form or of a kubeconfig, and compares the leaf with
// a key in the same file.
func (f *parsed) parse(stored []byte) error {
	content := plaintext.Decode(stored)
	if bytes.Contains(content, []byte("-data")) { // the search takes longer than all else
		content = f.appendEmbedded(content)
	}
	if err := f.parsePEM(content); err != nil {
		return err
	}
	if f.certs == nil {
		f.parseDER(stored)
	} else if !f.kubeconfig && plaintext.IsMisread(stored) {
		f.format = string(plaintext.EncodingOf(stored))
	}
	f.hasKey = bytes.Contains(content, []byte("PRIVATE KEY-----"))
	if f.leaf != nil && f.hasKey {
		f.wrongKey = !f.matchesKey(content)
	}
	if f.certs == nil && !bytes.Contains(content, []byte("-----BEGIN")) && !bytes.Contains(content, []byte("clusters:")) {
		return errors.New("it has no certificate in PEM format")
	}
	return nil
}

// appendEmbedded appends the certificates and keys that are embedded in a kubeconfig.
func (f *parsed) appendEmbedded(content []byte) []byte {
	matches := embedded.FindAllSubmatch(content, -1)
	content = slices.Clip(content) // it may be what is stored
	for _, match := range matches {
		f.kubeconfig = true
		decoded, _ := base64.StdEncoding.DecodeString(string(match[1])) // if it is malformed, it has no certificate
		content = append(append(content, '\n'), decoded...)
	}
	return content
}

// parseDER reads a file in binary form. Any other file has no certificate in this form.
func (f *parsed) parseDER(stored []byte) {
	certs, err := x509.ParseCertificates(stored)
	if err != nil {
		return
	}
	for _, cert := range certs {
		f.addCertificate(cert)
		f.format = "binary data (DER)"
	}
}

func (f *parsed) parsePEM(content []byte) error {
	for {
		block, rest := pem.Decode(content)
		if block == nil {
			return nil
		}
		content = rest
		if block.Type != "CERTIFICATE" {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return err
		}
		f.addCertificate(cert)
	}
}

func (f *parsed) addCertificate(cert *x509.Certificate) {
	f.certs = append(f.certs, cert)
	if !cert.IsCA && f.leaf == nil {
		f.leaf = cert
	}
}

// readKeys returns the content of the files next to this one that may have its private key.
func (f *file) readKeys(files nodefiles.Files) (keys []byte) {
	name := strings.TrimSuffix(f.path, path.Ext(f.path))
	for _, keyFile := range []string{name + ".key", name + "-key.pem"} {
		key, _ := files.Read(keyFile)
		keys = append(keys, key...)
	}
	return keys
}

// matchesKey reports whether the private key in a text belongs to the leaf. If there is none, nothing is wrong.
func (f *parsed) matchesKey(content []byte) bool {
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: f.leaf.Raw})
	_, err := tls.X509KeyPair(certificate, content)
	return err == nil || !strings.Contains(err.Error(), "does not match")
}

// form tells apart certificates that are renewed in other ways than those of the control plane.
func (f *file) form() fault.Form {
	switch {
	case f.leaf == nil:
		return fault.Authority
	case !strings.HasPrefix(f.leaf.Subject.CommonName, "system:node:"):
		return ""
	case slices.Contains(f.leaf.ExtKeyUsage, x509.ExtKeyUsageServerAuth):
		return fault.KubeletServer
	}
	return fault.KubeletClient
}
