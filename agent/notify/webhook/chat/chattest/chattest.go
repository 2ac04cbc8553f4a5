// Package chattest has mocks of chat services. They enforce the documented format and limits of each service. They
// also refuse a message that the service would split, or in which it would find a mention or a disguised link.
package chattest

import (
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io"
	"mime"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"
)

// Server is the webhook of a service, on loopback.
type Server struct {
	URL      string
	Messages chan string // as people read them
}

// readers return the text that a service shows for a request.
var readers = map[string]func(http.Header, []byte) (string, error){
	"slack": readSlack, "mattermost": readMattermost, "discord": readDiscord, "teams": readTeams, "ntfy": readNtfy,
}

// Start starts the mock of a service until the test ends.
func Start(t *testing.T, service string) *Server {
	messages := make(chan string, 100)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, readErr := io.ReadAll(r.Body)
		shown, err := readers[service](r.Header, body)
		if err := errors.Join(readErr, err); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		messages <- strings.ReplaceAll(shown, "\u200b", "")
	}))
	t.Cleanup(server.Close)
	return &Server{URL: server.URL, Messages: messages}
}

func decode(header http.Header, body []byte, into any) error {
	if header.Get("Content-Type") != "application/json" {
		return errors.New("invalid_payload")
	}
	return json.Unmarshal(body, into)
}

// checkText returns why a text is empty, too long, or has what is forbidden.
func checkText(content string, limit int, forbidden string) error {
	found := regexp.MustCompile(forbidden).FindString(content)
	switch {
	case content == "":
		return errors.New("no_text")
	case len(utf16.Encode([]rune(content))) > limit:
		return fmt.Errorf("more than %d characters", limit)
	case found != "":
		return fmt.Errorf("%q is not shown as text", found)
	}
	return nil
}

// showMarkdown resolves escapes, except in code blocks.
func showMarkdown(content string) string {
	parts := strings.Split(content, "```")
	for i := 0; i < len(parts); i += 2 {
		parts[i] = regexp.MustCompile(`\\([[:punct:]])`).ReplaceAllString(parts[i], "$1")
	}
	return strings.Join(parts, "")
}

func readSlack(header http.Header, body []byte) (string, error) {
	var m struct{ Text string }
	if err := decode(header, body, &m); err != nil {
		return "", err
	}
	return html.UnescapeString(m.Text), checkText(m.Text, 4000, `[<>]|@(channel|here|everyone)`)
}

func readMattermost(header http.Header, body []byte) (string, error) {
	var m struct{ Text string }
	if err := decode(header, body, &m); err != nil {
		return "", err
	}
	return html.UnescapeString(showMarkdown(m.Text)), checkText(m.Text, 16383, `<[!@]|<.*\|.*>|\B@[a-z]|[^\\]\]\(`)
}

func readDiscord(header http.Header, body []byte) (string, error) {
	var m struct {
		Content  string
		Mentions struct{ Parse []string } `json:"allowed_mentions"`
	}
	if err := decode(header, body, &m); err != nil {
		return "", err
	}
	if m.Mentions.Parse == nil || len(m.Mentions.Parse) > 0 {
		return "", errors.New("mentions are allowed")
	}
	return showMarkdown(m.Content), checkText(m.Content, 2000, `[^\\]\]\(`)
}

// cardElement is an adaptive card, or a part of one.
type cardElement struct {
	Type, Version, Text, URL string
	Body, Inlines, Actions   []cardElement
}

// show leaves out elements of unknown types, as Teams does.
func (e *cardElement) show() string {
	if !slices.Contains([]string{"AdaptiveCard", "RichTextBlock", "TextRun", "Action.OpenUrl"}, e.Type) {
		return ""
	}
	shown := e.Text + e.URL
	for _, part := range slices.Concat(e.Body, e.Inlines, e.Actions) {
		shown += part.show() + "\n"
	}
	return shown
}

func readTeams(header http.Header, body []byte) (string, error) {
	var m struct {
		Type        string
		Attachments []struct {
			ContentType string
			Content     cardElement
		}
	}
	if err := decode(header, body, &m); err != nil {
		return "", err
	}
	switch {
	case len(body) > 28_000:
		return "", errors.New("more than 28 KB")
	case m.Type != "message" || len(m.Attachments) != 1:
		return "", errors.New("no attachment")
	case m.Attachments[0].ContentType != "application/vnd.microsoft.card.adaptive" || m.Attachments[0].Content.Version == "":
		return "", errors.New("no adaptive card")
	}
	shown := m.Attachments[0].Content.show()
	return shown, checkText(shown, 28_000, `<at>`)
}

func readNtfy(header http.Header, body []byte) (string, error) {
	if len(body) >= 4096 || !utf8.Valid(body) {
		return "", errors.New("the message would become an attachment")
	}
	if !regexp.MustCompile(`^(|[1-5]|min|low|default|high|max|urgent)$`).MatchString(header.Get("Priority")) {
		return "", errors.New("invalid priority")
	}
	title, err := new(mime.WordDecoder).DecodeHeader(header.Get("Title"))
	return title + "\n" + string(body), err
}
