// Package chat writes messages in the formats of chat services. Their texts come from nodes, so each format escapes
// them: a subject can mention nobody.
package chat

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

// Format is the kind of request that a service accepts.
type Format struct {
	Name string
	// Encode returns the request that posts a message to a webhook.
	Encode func(m *Message, to url.URL) Request

	// knownURLs matches the host and path of webhooks that belong to the service. It may be nil.
	knownURLs *lazy.Regexp
	// likelyURLs matches those that may also belong to a program of the user. It may be nil. If it is not, the body
	// of a request is a JSON object, and the service ignores unknown fields.
	likelyURLs *lazy.Regexp
}

// Request is a POST request.
type Request struct {
	URL    *url.URL
	Header http.Header
	Body   []byte
}

// Formats has all formats.
var Formats = []*Format{slack, mattermost, discord, teams, ntfy}

// Recognize returns the format of a well-known service, or nil. If that is a guess, the URL may also lead to a program
// of the user.
func Recognize(u *url.URL) (_ *Format, isGuess bool) {
	if hasNtfyTemplate(u) {
		return nil, false
	}
	address := strings.ToLower(u.Hostname()) + u.Path
	matches := func(urls *lazy.Regexp) bool { return urls != nil && urls.MatchString(address) }
	for _, f := range Formats {
		if matches(f.knownURLs) || matches(f.likelyURLs) {
			return f, !matches(f.knownURLs)
		}
	}
	return nil, false
}

// NewJSONRequest returns a request whose body is the content as JSON.
func NewJSONRequest[T any](to url.URL, content T) Request {
	body, _ := json.Marshal(content) // messages have only types that JSON can express
	return Request{URL: &to, Header: http.Header{"Content-Type": {"application/json"}}, Body: body}
}
