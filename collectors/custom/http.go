package custom

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
)

// request sends a GET request over a new connection. It does not follow redirects.
type request struct {
	URL     check.URL         `yaml:"url"`
	Headers map[string]string `yaml:"headers"`
	Status  []int             `yaml:"status"`  // codes that are OK; empty: 200 to 299
	Matches Pattern           `yaml:"matches"` // regular expression that the body has to match

	CAFile   check.Path `yaml:"ca_file"` // empty: that of the system
	CertFile check.Path `yaml:"cert_file"`
	KeyFile  check.Path `yaml:"key_file"`

	Thresholds requestThresholds `yaml:"thresholds"`
}

type requestThresholds struct {
	Latency         check.Latency   `yaml:"latency"`          // of the whole request
	CertificateLeft check.Remaining `yaml:"certificate_left"` // until it expires; empty: 7 days and 1 day
}

func (q *request) Validate() error {
	switch {
	case q.URL == "":
		return check.Invalid("url", "it is required")
	case (q.CertFile == "") != (q.KeyFile == ""):
		return check.Invalid("cert_file", "cert_file and key_file are required together")
	}
	for name, value := range q.Headers {
		if !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) {
			return check.Invalid("headers", "%q cannot be sent", name)
		}
	}
	return nil
}

func (q *request) run(ctx context.Context, r *result) {
	conf, err := probe.TLSFiles{CA: string(q.CAFile), Cert: string(q.CertFile), Key: string(q.KeyFile)}.Config()
	req, requestErr := http.NewRequestWithContext(ctx, http.MethodGet, string(q.URL), nil)
	if err := cmp.Or(err, requestErr); err != nil {
		r.Unknown("cannot be asked: %v", err)
		return
	}
	for name, value := range q.Headers {
		req.Header.Set(name, value)
	}
	req.Host = req.Header.Get("Host")
	client, transport := probe.NewClient(conf)
	defer transport.CloseIdleConnections()
	answer := probe.Do(client, req, nil)
	r.Expires(answer.CertificateExpiry, q.certificateLimit(answer.CertificateLifetime))
	if answer.Err != nil {
		r.fail("does not answer: %s", answer.Why())
		return
	}
	r.Took(answer.Took, q.Thresholds.Latency, "is slow: the answer took %s")
	if !q.isExpected(answer.Code) {
		r.fail("returned status %d: %s", answer.Code, &answer)
	} else if !q.Matches.matches(string(answer.Body)) {
		r.fail("returned a body that does not match: %q, %s", text.Clip(string(q.Matches), 80), &answer)
	}
}

func (q *request) certificateLimit(lifetime time.Duration) check.Remaining {
	if q.Thresholds.CertificateLeft != (check.Remaining{}) {
		return q.Thresholds.CertificateLeft
	}
	return check.Remaining{Warning: 7 * 24 * time.Hour, Critical: 24 * time.Hour}.ForLifetime(lifetime)
}

func (q *request) isExpected(status int) bool {
	if len(q.Status) == 0 {
		return status >= 200 && status <= 299
	}
	return slices.Contains(q.Status, status)
}
