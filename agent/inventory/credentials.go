package inventory

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"
)

// clockTolerance is how far the clock of an issuer may be ahead.
const clockTolerance = 5 * time.Minute

// issue tells a credential from another one with the same effect, such as its renewal.
type issue struct {
	Digest  string    `json:"digest"`           // of the whole file
	Expires time.Time `json:"expires,omitzero"` // of its first certificate
	// Due is when a certificate that its program issues at each start is old enough for a new one to be a renewal.
	Due time.Time `json:"due,omitzero"`
}

// keyItem returns the item of a key. All keys that match their certificate are the same: its item tells if the key matters.
func keyItem(key []byte, certificateName string, certificate []byte) item {
	it := item{Digest: digest(string(key)), Summary: "replaced", Issue: issue{Digest: digest(string(key))}}
	if len(parseCertificates(certificate)) == 0 {
		return it
	}
	if _, err := tls.X509KeyPair(certificate, key); err != nil {
		it.Digest += " alone"
		it.Flaw = "does not match " + path.Base(certificateName)
		return it
	}
	it.Digest = "matches"
	it.Summary = "now matches " + path.Base(certificateName)
	return it
}

// credentialItem returns the item of a certificate or a kubeconfig. Of any other file the whole content counts.
func credentialItem(name string, content []byte, isIssuedAtStart bool, now time.Time) item {
	it := item{Digest: digest(string(content)), Summary: "replaced"}
	it.Issue.Digest = it.Digest
	values := parsed{}
	certificates := parseCertificates(content)
	var key []byte
	switch {
	case len(certificates) > 0:
		it.Settings = certificateSettings(certificates)
		if strings.Contains(string(content), "PRIVATE KEY") {
			key = content
		}
	case slices.Contains([]string{".crt", ".pem", ".pub"}, path.Ext(name)):
		return it
	default:
		document, err := parseTree(string(content))
		if err != nil {
			return it
		}
		values.addTree("", document)
		content, key = values.takeClientCertificate()
		certificates = parseCertificates(content)
		it.Settings = values.settings()
		for name, s := range certificateSettings(certificates) {
			it.Settings[name] = s
		}
	}
	if len(certificates) > 0 {
		first := certificates[0]
		it.Flaw = flawOf(first, content, key, now)
		it.Issue.Expires = first.NotAfter
		if isIssuedAtStart {
			it.Issue.Due = first.NotAfter.Add(-first.NotAfter.Sub(first.NotBefore) / 3)
		}
	}
	it.Digest = digest(fmt.Sprint(values, it.Settings, it.Flaw))
	if len(it.Settings) > maxSettings {
		it.dropSettings()
	}
	return it
}

// takeClientCertificate removes the certificate and the key from a kubeconfig, if it has one pair that is valid Base64.
func (p parsed) takeClientCertificate() (certificate, key []byte) {
	const certificateName, keyName = "users.user.client-certificate-data", "users.user.client-key-data"
	if len(p[certificateName]) != 1 || len(p[keyName]) != 1 {
		return nil, nil
	}
	certificate, certificateErr := base64.StdEncoding.DecodeString(p[certificateName][0])
	key, keyErr := base64.StdEncoding.DecodeString(p[keyName][0])
	if certificateErr != nil || keyErr != nil {
		return nil, nil
	}
	delete(p, certificateName)
	delete(p, keyName)
	return certificate, key
}

// parseCertificates returns none if one of them is damaged.
func parseCertificates(content []byte) (all []*x509.Certificate) {
	for block, rest := pem.Decode(content); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil
		}
		all = append(all, certificate)
	}
	return all
}

// certificateSettings returns what decides who accepts the certificates of a file. Others depend only on the key of an authority.
func certificateSettings(all []*x509.Certificate) map[string]setting {
	settings := map[string]setting{}
	add := func(name, value string) {
		settings[name] = setting{Noun: "certificate", Digest: digest(settings[name].Digest + value)}
	}
	for _, c := range all {
		names := slices.Clone(c.DNSNames)
		for _, address := range c.IPAddresses {
			names = append(names, address.String())
		}
		var key []byte
		if c.IsCA {
			key = c.RawSubjectPublicKeyInfo
		}
		add("subject", c.Subject.String())
		add("names", fmt.Sprint(sortedSet(names), c.URIs))
		add("issuer", fmt.Sprintf("%s %x", c.Issuer, c.AuthorityKeyId))
		add("usage", fmt.Sprint(slices.Sorted(slices.Values(c.ExtKeyUsage)), c.IsCA))
		add("key", string(key))
	}
	return settings
}

// flawOf says why a certificate cannot be used. key is nil if it is in another file.
func flawOf(c *x509.Certificate, certificate, key []byte, now time.Time) string {
	switch {
	case now.After(c.NotAfter):
		return "replaced by a certificate that has expired"
	case now.Add(clockTolerance).Before(c.NotBefore):
		return "replaced by a certificate that is not valid yet"
	case key == nil:
		return ""
	}
	if _, err := tls.X509KeyPair(certificate, key); err != nil {
		return "its key does not match its certificate"
	}
	return ""
}

// describeRenewal says how a certificate differs from one with the same effect; empty if that is not worth a line.
func describeRenewal(before, after issue, now time.Time) string {
	switch {
	case before.Expires.IsZero(), before.Expires.Equal(after.Expires), now.Before(before.Due):
		return ""
	case after.Expires.Before(before.Expires):
		return "replaced by a certificate that expires earlier"
	}
	return "renewed"
}
