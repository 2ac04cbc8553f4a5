package chat

import (
	"net/url"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
)

var discord = &Format{
	Name:      "discord",
	knownURLs: lazy.MustCompile(`^(\w+\.)?discord(app)?\.com/api/(v\d+/)?webhooks/`),
	Encode:    encodeDiscord,
}

type discordMessage struct {
	Content         string `json:"content"`
	AllowedMentions struct {
		Parse [0]string `json:"parse"` // an empty list allows none
	} `json:"allowed_mentions"`
	Flags int `json:"flags"`
}

const (
	maxDiscordContent = 2000
	suppressEmbeds    = 1 << 2 // no previews of links
)

var discordMarkup = newMarkdown("<", `\<`, ">", `\>`)

func encodeDiscord(m *Message, to url.URL) Request {
	to.Path = strings.TrimSuffix(to.Path, "/slack") // the same webhook, for the format of Slack
	query := to.Query()
	query.Set("wait", "true") // otherwise Discord answers before it has saved the message
	to.RawQuery = query.Encode()
	return NewJSONRequest(to, discordMessage{Content: m.fit(maxDiscordContent, discordMarkup.render), Flags: suppressEmbeds})
}
