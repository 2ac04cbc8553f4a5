// Package pki makes the certificates of the mesh for operators who have no certificate
// authority: a CA, and for each node a certificate with the node's name in its SAN. It also reads the files of
// operators who have their own certificates.
package pki

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"
)

// CAFile and CAKeyFile are the files that NewCA writes.
const (
	CAFile    = "ca.crt"
	CAKeyFile = "ca.key"
)

// clockTolerance is how long before its creation a certificate becomes valid, for nodes whose
// clock is behind.
const clockTolerance = time.Hour

// NewCA writes a certificate authority to dir. It creates the directory if it does not exist,
// and never overwrites a file.
func NewCA(dir string, valid time.Duration) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: "grapevine mesh"},
		IsCA:                  true,
		BasicConstraintsValid: true,
		MaxPathLenZero:        true,
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	return issue(filepath.Join(dir, CAFile), filepath.Join(dir, CAKeyFile), template, valid, nil, nil)
}

// NewCertificate writes NODE.crt and NODE.key to dir, signed by the authority in the same
// directory. hosts are additional names and addresses for the SAN. It never overwrites a file.
func NewCertificate(dir, node string, hosts []string, valid time.Duration) error {
	if node == "" || node != filepath.Base(node) || node == "ca" {
		return fmt.Errorf("%q is not a node name that can name a file", node)
	}
	ca, err := LoadKeyPair(filepath.Join(dir, CAFile), filepath.Join(dir, CAKeyFile))
	if errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("no authority in %s: make one with grapevine keygen ca --dir=%s", dir, dir)
	} else if err != nil {
		return fmt.Errorf("reading the authority in %s: %w", dir, err)
	}
	if time.Now().Add(valid).After(ca.Leaf.NotAfter) {
		return fmt.Errorf("the authority in %s ends on %s, before the certificate would", dir, ca.Leaf.NotAfter.Format(time.DateOnly))
	}
	template := &x509.Certificate{
		Subject:     pkix.Name{CommonName: node},
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	names := []string{node}
	for _, host := range hosts {
		if host != node {
			names = append(names, host)
		}
	}
	for _, name := range names {
		if ip := net.ParseIP(name); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, name)
		}
	}
	return issue(filepath.Join(dir, node+".crt"), filepath.Join(dir, node+".key"), template, valid, ca.Leaf, ca.PrivateKey)
}

// issue makes a key and a certificate, and writes both to files. The certificate is signed by ca,
// or by itself if ca is nil.
func issue(certFile, keyFile string, template *x509.Certificate, valid time.Duration, ca *x509.Certificate, caKey crypto.PrivateKey) error {
	if valid <= 0 {
		return fmt.Errorf("a certificate that is valid for %v", valid)
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	now := time.Now()
	template.NotBefore = now.Add(-clockTolerance)
	template.NotAfter = now.Add(valid)
	if ca == nil {
		ca = template
		caKey = key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, ca, key.Public(), caKey)
	if err != nil {
		return err
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	// The key comes first, because a certificate without its key is useless.
	if err := writeNew(keyFile, "PRIVATE KEY", keyDER, 0o600); err != nil {
		return err
	}
	if err := writeNew(certFile, "CERTIFICATE", der, 0o644); err != nil {
		return errors.Join(err, os.Remove(keyFile))
	}
	return nil
}

// writeNew writes a PEM file, and fails if it exists.
func writeNew(file, kind string, der []byte, mode os.FileMode) error {
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	writeErr := pem.Encode(f, &pem.Block{Type: kind, Bytes: der})
	return errors.Join(writeErr, f.Close())
}
