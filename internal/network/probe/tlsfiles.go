package probe

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"

	"github.com/grapevine-mesh/grapevine/internal/base/pki"
)

// TLSFiles names the files with the authority of a server, and with the certificate and the key
// of a client. Without CA, the authorities of the system are used. Without Cert, the client has no
// certificate.
type TLSFiles struct{ CA, Cert, Key string }

// Config reads the files. Its errors contain the name of the file.
func (f TLSFiles) Config() (*tls.Config, error) { return f.ConfigFrom(pki.ReadFile) }

// ConfigFrom is like Config, with another function that returns a file as PEM text.
func (f TLSFiles) ConfigFrom(read func(file string) ([]byte, error)) (*tls.Config, error) {
	conf := &tls.Config{MinVersion: tls.VersionTLS12}
	if f.CA != "" {
		authorities, err := read(f.CA)
		if err != nil {
			return nil, fmt.Errorf("reading CA file: %w", err)
		}
		conf.RootCAs = x509.NewCertPool()
		if !conf.RootCAs.AppendCertsFromPEM(authorities) {
			return nil, fmt.Errorf("reading CA file: %s holds no certificate", f.CA)
		}
	}
	if f.Cert != "" {
		pair, err := pki.LoadKeyPairFrom(read, f.Cert, f.Key)
		if err != nil {
			return nil, fmt.Errorf("client certificate %s with key %s: %w", f.Cert, f.Key, err)
		}
		conf.Certificates = []tls.Certificate{pair}
	}
	return conf, nil
}
