package pki

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"

	"github.com/grapevine-mesh/grapevine/internal/base/limited"
	"github.com/grapevine-mesh/grapevine/internal/base/plaintext"
)

// ReadFile returns a file with certificates or a key as ToPEM does.
func ReadFile(file string) ([]byte, error) {
	content, err := limited.ReadFile(file, limited.SettingsFile)
	return ToPEM(content), err
}

// LoadKeyPair reads a certificate and its key, in any form that ToPEM accepts.
func LoadKeyPair(certFile, keyFile string) (tls.Certificate, error) {
	return LoadKeyPairFrom(ReadFile, certFile, keyFile)
}

// LoadKeyPairFrom is like LoadKeyPair, with another function in place of ReadFile.
func LoadKeyPairFrom(read func(file string) ([]byte, error), certFile, keyFile string) (tls.Certificate, error) {
	cert, err := read(certFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := read(keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(cert, key)
}

// ToPEM returns certificates or a key as PEM text that Go's libraries read. Windows also saves them with a byte
// order mark, and in binary form (DER). Any other content remains as it is, apart from its encoding.
func ToPEM(content []byte) []byte {
	if certs, err := x509.ParseCertificates(content); err == nil && len(certs) > 0 {
		var encoded []byte
		for _, cert := range certs {
			encoded = append(encoded, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw})...)
		}
		return encoded
	}
	if _, err := x509.ParsePKCS8PrivateKey(content); err == nil {
		return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: content})
	}
	return plaintext.Decode(content)
}
