package certificates

import (
	"cmp"
	"crypto/x509"
	"errors"
	"io/fs"
	"slices"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// judge reports what is wrong with a file. all has the CAs that may have signed its certificate.
func (c *checker) judge(r *check.Report, f *file, all []*file) {
	subject := r.About(f.path, f.path)
	if broken := fault.BrokenByCertificate(f.path); broken != nil {
		subject.Breaks(broken...)
	}
	if f.forAdmins { // the cluster runs without it, and it may be left from an earlier one
		subject.Breaks().OnlyWarns()
	}
	if f.err != nil || f.wrongKey {
		r.RepeatSoon() // the run may have met a renewal halfway
	}
	if f.err != nil {
		judgeError(subject, f.err)
		return
	}
	if f.format != "" && !f.configured {
		subject.Warning("is unreadable for Kubernetes and etcd: it is saved as %s; save it in PEM format, as UTF-8 without a byte order mark", f.format).Breaks()
	}
	if f.leaf == nil {
		// A CA is replaced by adding the new one to the file.
		newest := slices.MaxFunc(f.certs, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
		judgeExpiry(r, subject, f, newest, c.Thresholds.AuthorityExpiry)
		return
	}
	judgeExpiry(r, subject, f, f.leaf, c.Thresholds.Expiry)
	if f.wrongKey {
		subject.Critical("does not match its private key: one of them was replaced alone")
	}
	if ca := c.findReplacedCA(f.leaf, all); ca != "" {
		subject.Critical("is not signed by its CA: the one in %s has the same name, but another key", ca)
	}
}

func judgeError(subject *check.Subject, err error) {
	switch {
	case errors.Is(err, fs.ErrPermission):
		subject.Unknown("cannot be read: permission denied; run the agent as root")
	case errors.Is(err, fs.ErrNotExist):
		subject.Warning("does not exist: correct the setting `paths`").Breaks()
	case errors.Is(err, nodefiles.ErrTooLarge):
		subject.Unknown("is not checked: %v", err)
	case errors.Is(err, errTooMany):
		subject.Warning("is not checked, and maybe others: at most %d files are; exclude some with the setting `ignore`", maxFiles).Breaks()
	default:
		subject.Critical("cannot be used: %v", err)
	}
}

func judgeExpiry(r *check.Report, subject *check.Subject, f *file, cert *x509.Certificate, limit check.Remaining) {
	name := cmp.Or(cert.Subject.CommonName, cert.Subject.String())
	expiry.Set(r, float64(cert.NotAfter.Unix()), f.path, text.Clip(name, 80))
	r.Fact(health.CertificateExpiry, f.path, health.TimeValue(cert.NotAfter))
	left := cert.NotAfter.Sub(r.Now())
	lifetime := cert.NotAfter.Sub(cert.NotBefore)
	if f.forAdmins {
		limit.Critical = 0
	}
	switch {
	case left <= 0 && f.forAdmins:
		subject.Warning("expired %s ago: on %s; kubectl is refused with it", text.Duration(-left), text.Time(cert.NotAfter)).Is(f.form()).Breaks()
	case left <= 0:
		subject.Critical("expired %s ago: on %s", text.Duration(-left), text.Time(cert.NotAfter)).Is(f.form()).HarmSince(cert.NotAfter)
	case r.Now().Before(cert.NotBefore):
		subject.Critical("is not valid yet: it will be on %s; check the clock of this node", text.Time(cert.NotBefore)).Blames(fault.Clock)
	default:
		subject.Limit(left.Seconds(), limit.ForLifetime(lifetime), "expires in %s: on %s", text.Time(cert.NotAfter)).Is(f.form()).Breaks()
	}
}

// findReplacedCA returns the file of a CA that has the name of the certificate's issuer, but another
// key. It returns "" if there is none, or if the CA that signed the certificate is there, too.
func (c *checker) findReplacedCA(cert *x509.Certificate, files []*file) string {
	replaced := ""
	for _, f := range files {
		if f.leaf != nil || f.kubeconfig {
			continue
		}
		for _, ca := range f.certs {
			if string(ca.RawSubject) != string(cert.RawIssuer) {
				continue
			}
			if c.memos.signatures.get(func() bool { return cert.CheckSignatureFrom(ca) == nil }, cert.Raw, ca.Raw) {
				return ""
			}
			replaced = f.path
		}
	}
	return replaced
}
