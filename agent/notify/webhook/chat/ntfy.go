package chat

import (
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

var ntfy = &Format{
	Name:      "ntfy",
	knownURLs: lazy.MustCompile(`^ntfy\.sh/`),
	Encode:    encodeNtfy,
}

const (
	// maxNtfyBody is below the 4,096 bytes from which ntfy turns a message into an attachment.
	maxNtfyBody  = 4000
	maxNtfyTitle = 250
)

// hasNtfyTemplate reports whether a URL asks ntfy to read the JSON of Alertmanager, as ?template=alertmanager does.
func hasNtfyTemplate(u *url.URL) bool { return u.Query().Has("template") || u.Query().Has("tpl") }

func encodeNtfy(m *Message, to url.URL) Request {
	header := http.Header{}
	header.Set("Content-Type", "text/plain; charset=utf-8")
	header.Set("Title", mime.BEncoding.Encode("UTF-8", text.Clip(m.Title, maxNtfyTitle)))
	if m.Severity == health.Critical && !to.Query().Has("priority") {
		header.Set("Priority", "high")
	}
	return Request{URL: &to, Header: header, Body: []byte(m.fit(maxNtfyBody, renderNtfy))}
}

func renderNtfy(m *Message) string {
	lines := slices.Concat(m.Lines, []string{m.Command, m.Link})
	return strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" }), "\n")
}
