package webhook

import (
	"bytes"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/agent/notify/alert"
	"github.com/grapevine-mesh/grapevine/agent/notify/webhook/chat"
)

// Target is the address of a webhook, and the format that it accepts.
type Target struct {
	URL  *url.URL
	Chat *chat.Format // nil: the JSON that Alertmanager sends
	// IsGuess is set if the receiver may be that chat or a program of the user. It gets one body with both formats.
	IsGuess bool
}

// defaultFormat is the name of the format for receivers that are no chat.
const defaultFormat = "alertmanager"

// ParseTarget reads a URL, which may begin with a format: mattermost+https://chat.example.org/hooks/KEY. Without one,
// a well-known service gets its own format. Errors do not repeat the URL, which may be secret.
func ParseTarget(written string) (Target, error) {
	u, format, ok := alert.ParseURL(written)
	switch {
	case !ok:
		return Target{}, errNoTarget
	case format == "":
		recognized, isGuess := chat.Recognize(u)
		return Target{URL: u, Chat: recognized, IsGuess: isGuess}, nil
	case format == defaultFormat:
		return Target{URL: u}, nil
	}
	var names []string
	for _, f := range chat.Formats {
		if f.Name == format {
			return Target{URL: u, Chat: f}, nil
		}
		names = append(names, f.Name)
	}
	return Target{}, fmt.Errorf("unknown format %q: use %s or %s", format, strings.Join(names, ", "), defaultFormat)
}

var errNoTarget = errors.New("this is not an address like https://example.org/alerts or slack+https://example.org/alerts")

// format returns the name of the format.
func (t Target) format() string {
	switch {
	case t.Chat == nil:
		return defaultFormat
	case t.IsGuess:
		return t.Chat.Name + " and " + defaultFormat
	}
	return t.Chat.Name
}

// encode returns the request with the message about the alerts of one cause. The format of Alertmanager lists at most
// maxAlerts of them.
func (t Target) encode(news []alertNews, from alert.Origin, maxAlerts int) chat.Request {
	forPrograms := chat.NewJSONRequest(*t.URL, newMessage(news, from).truncate(maxAlerts))
	if t.Chat == nil {
		return forPrograms
	}
	request := t.Chat.Encode(newChatMessage(news, from), *t.URL)
	if t.IsGuess {
		request.Body = joinObjects(forPrograms.Body, request.Body)
	}
	return request
}

// joinObjects returns a JSON object with the fields of two others. Both have fields, and none in common.
func joinObjects(a, b []byte) []byte {
	return slices.Concat(bytes.TrimSuffix(a, []byte("}")), []byte(","), bytes.TrimPrefix(b, []byte("{")))
}
