package monitor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"

	"github.com/grapevine-mesh/grapevine/agent/notify/alert"
)

// Format is the kind of request that a monitor expects.
type Format string

// The formats, as they are written before a URL.
const (
	Healthchecks Format = "healthchecks"
	UptimeKuma   Format = "kuma"
	Gatus        Format = "gatus"
	JSON         Format = "json"
)

// Target is the address of a monitor, and the format that it accepts.
type Target struct {
	URL    *url.URL
	Format Format
}

// ParseTarget reads a URL, which may begin with a format: healthchecks+https://example.org/ping/KEY/SLUG. Without one,
// the format follows from the URL. Errors do not repeat the URL, which is secret.
func ParseTarget(written string) (Target, error) {
	u, prefix, ok := alert.ParseURL(written)
	if !ok {
		return Target{}, errors.New("this is not an address like https://hc-ping.com/UUID or kuma+https://example.org/api/push/TOKEN")
	}
	switch format := cmp.Or(Format(prefix), recognize(u)); format {
	case Gatus:
		if strings.Contains(u.Path, "@") { // the beginning of the token would be taken for the host, and be shown
			return Target{}, errors.New("the token before @ has a slash: write that as %2F")
		}
		return Target{URL: u, Format: format}, nil
	case Healthchecks, UptimeKuma, JSON:
		return Target{URL: u, Format: format}, nil
	}
	return Target{}, fmt.Errorf("unknown format %q: use %s, %s, %s or %s", prefix, Healthchecks, UptimeKuma, Gatus, JSON)
}

func recognize(u *url.URL) Format {
	parent, last := path.Split(strings.TrimSuffix(u.Path, "/"))
	isUUID := len(last) == 36 && strings.Count(last, "-") == 4
	isOwnHealthchecks := isUUID && strings.HasSuffix(parent, "/ping/")
	switch {
	case strings.EqualFold(u.Hostname(), "hc-ping.com"), isOwnHealthchecks:
		return Healthchecks
	case strings.HasSuffix(parent, "/api/push/"):
		return UptimeKuma
	case strings.Contains(parent, "/api/v1/endpoints/") && last == "external":
		return Gatus
	}
	return JSON
}

// Send sends a heartbeat. The error has no secrets of the URL.
func (t Target) Send(ctx context.Context, client *http.Client, h Heartbeat) error {
	switch t.Format {
	case Healthchecks:
		return sendToHealthchecks(ctx, client, t.URL, h)
	case UptimeKuma:
		return sendToUptimeKuma(ctx, client, t.URL, h)
	case Gatus:
		return sendToGatus(ctx, client, t.URL, h)
	default:
		return alert.PostJSON(ctx, client, t.URL, h)
	}
}

func sendToHealthchecks(ctx context.Context, client *http.Client, to *url.URL, h Heartbeat) error {
	if h.IsFailure {
		to = to.JoinPath("fail")
	}
	header := http.Header{"Content-Type": {"text/plain; charset=utf-8"}}
	answer, err := alert.Send(ctx, client, http.MethodPost, to, header, []byte(h.Text))
	switch answer { // both come with the status 200
	case "OK (not found)":
		return &alert.Failure{Reason: "Healthchecks does not know this check"}
	case "OK (rate limited)":
		return &alert.Failure{Reason: "Healthchecks gets too many pings for this check"}
	}
	return err
}

// sendToUptimeKuma uses GET, because older versions accept no other method.
func sendToUptimeKuma(ctx context.Context, client *http.Client, to *url.URL, h Heartbeat) error {
	status := "up"
	if h.IsFailure {
		status = "down"
	}
	_, err := alert.Send(ctx, client, http.MethodGet, withQuery(to, url.Values{"status": {status}, "msg": {h.Text}}), http.Header{}, nil)
	return err
}

// sendToGatus takes the token from the user or the password of the URL. Without these, the client has to add it.
func sendToGatus(ctx context.Context, client *http.Client, to *url.URL, h Heartbeat) error {
	query := url.Values{"success": {strconv.FormatBool(!h.IsFailure)}}
	if h.IsFailure {
		query.Set("error", h.Text)
	}
	to = withQuery(to, query)
	header := http.Header{}
	password, _ := to.User.Password()
	if token := cmp.Or(password, to.User.Username()); token != "" {
		header.Set("Authorization", "Bearer "+token)
		to.User = url.UserPassword("", token) // a password is removed from answers, however short it is
	}
	return alert.Post(ctx, client, to, header, nil)
}

// withQuery returns a copy of a URL in which these parameters replace those of the same names.
func withQuery(u *url.URL, parameters url.Values) *url.URL {
	query := u.Query()
	maps.Copy(query, parameters)
	changed := *u
	changed.RawQuery = query.Encode()
	return &changed
}
