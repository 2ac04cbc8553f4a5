package chat

import (
	"net/url"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

var slack = &Format{
	Name:      "slack",
	knownURLs: lazy.MustCompile(`^hooks\.slack(-gov)?\.com/services/`),
	Encode: func(m *Message, to url.URL) Request {
		return NewJSONRequest(to, slackMessage{Text: m.fit(maxSlackText, slackMarkup.render)})
	},
}

// mattermost accepts the requests of Slack, but reads their text as standard Markdown.
var mattermost = &Format{
	Name:       "mattermost",
	likelyURLs: lazy.MustCompile(`/hooks/[a-z0-9]{26}$`),
	Encode: func(m *Message, to url.URL) Request {
		return NewJSONRequest(to, slackMessage{Text: m.fit(maxSlackText, mattermostMarkup.render)})
	},
}

type slackMessage struct {
	Text string `json:"text"`
}

// maxSlackText is the length up to which neither service splits a message.
const maxSlackText = 4000

var (
	entities = []string{"&", "&amp;", "<", "&lt;", ">", "&gt;"}

	// Slack has no escape for the backtick, which would start a code block.
	slackMarkup = markup{
		bold: "*",
		text: strings.NewReplacer(append([]string{"`", "'", "@", "@" + zeroWidthSpace}, entities...)...),
		code: strings.NewReplacer(entities...),
	}
	mattermostMarkup = newMarkdown(entities...)
)
