package chat

import (
	"encoding/json"
	"net/url"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

var teams = &Format{
	Name:      "teams",
	knownURLs: lazy.MustCompile(`^[^/]+\.webhook\.office\.com/`),
	// Every workflow with an HTTP trigger has such a URL, whatever it does with the request.
	likelyURLs: lazy.MustCompile(`^[^/]+\.(api\.powerplatform|logic\.azure)\.com/.*/triggers/manual/`),
	Encode: func(m *Message, to url.URL) Request {
		return NewJSONRequest(to, json.RawMessage(m.fit(maxTeamsBody, renderTeams)))
	},
}

// maxTeamsBody is half of the 28 KB that Teams allows, so that the message also fits as UTF-16.
const maxTeamsBody = 14_000

type teamsMessage struct {
	Type        string            `json:"type"`
	Attachments []teamsAttachment `json:"attachments"`
}

type teamsAttachment struct {
	ContentType string       `json:"contentType"`
	Content     adaptiveCard `json:"content"`
}

type adaptiveCard struct {
	Schema  string          `json:"$schema"`
	Type    string          `json:"type"`
	Version string          `json:"version"`
	Body    []richTextBlock `json:"body"`
	Actions []cardAction    `json:"actions,omitempty"`
}

// richTextBlock is a paragraph. Unlike a TextBlock, it is not read as Markdown.
type richTextBlock struct {
	Type    string    `json:"type"`
	Inlines []textRun `json:"inlines"`
}

type textRun struct {
	Type     string `json:"type"`
	Text     string `json:"text"`
	Weight   string `json:"weight,omitempty"`
	Color    string `json:"color,omitempty"`
	FontType string `json:"fontType,omitempty"`
}

type cardAction struct {
	Type  string `json:"type"`
	Title string `json:"title"`
	URL   string `json:"url"`
}

var (
	teamsColors = map[health.Status]string{health.OK: "Good", health.Warning: "Warning", health.Critical: "Attention"}
	// teamsEscaper breaks the tag <at>, which mentions a person.
	teamsEscaper = strings.NewReplacer("<", "<"+zeroWidthSpace)
)

func renderTeams(m *Message) string {
	card := adaptiveCard{Schema: "http://adaptivecards.io/schemas/adaptive-card.json", Type: "AdaptiveCard", Version: "1.2"}
	card.addParagraph(textRun{Text: teamsEscaper.Replace(m.Title), Weight: "Bolder", Color: teamsColors[m.Severity]})
	for _, line := range m.Lines {
		card.addParagraph(textRun{Text: teamsEscaper.Replace(line)})
	}
	if m.Command != "" {
		card.addParagraph(textRun{Text: m.Command, FontType: "Monospace"})
	}
	if m.Link != "" {
		card.Actions = []cardAction{{Type: "Action.OpenUrl", Title: "Open in Grapevine", URL: m.Link}}
	}
	attachment := teamsAttachment{ContentType: "application/vnd.microsoft.card.adaptive", Content: card}
	body, _ := json.Marshal(teamsMessage{Type: "message", Attachments: []teamsAttachment{attachment}}) // it has only strings
	return string(body)
}

func (c *adaptiveCard) addParagraph(run textRun) {
	run.Type = "TextRun"
	c.Body = append(c.Body, richTextBlock{Type: "RichTextBlock", Inlines: []textRun{run}})
}
