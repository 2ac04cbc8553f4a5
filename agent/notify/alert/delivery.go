package alert

import (
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/prometheus/common/model"
)

// Delivery says whether a receiver has accepted a message.
type Delivery struct {
	Receiver string `json:"receiver"`          // such as "webhook hooks.slack.com"
	Format   string `json:"format,omitempty"`  // of a webhook or a heartbeat
	Failure  string `json:"failure,omitempty"` // empty if the message was accepted
	// Answer is what the receiver wrote about the failure. It may repeat parts of the request, so it stays on this node.
	Answer string `json:"answer,omitempty"`
}

// NewDelivery describes the result of Post.
func NewDelivery(receiver, format string, err error) Delivery {
	d := Delivery{Receiver: receiver, Format: format}
	var failure *Failure
	switch {
	case errors.As(err, &failure):
		d.Failure = failure.Reason
		d.Answer = failure.Answer
	case err != nil:
		d.Failure = err.Error()
	}
	return d
}

// ParseURL reads the URL of a receiver, which may begin with a format and a plus sign: slack+https://example.org.
func ParseURL(written string) (u *url.URL, format string, ok bool) {
	u, err := url.Parse(written)
	if err != nil || u.Host == "" {
		return nil, "", false
	}
	if prefix, scheme, hasFormat := strings.Cut(u.Scheme, "+"); hasFormat {
		format = prefix
		u.Scheme = scheme
	}
	return u, format, u.Scheme == "http" || u.Scheme == "https"
}

// ReceiverNames gives receivers names without secrets. It counts the receivers on each host.
type ReceiverNames map[string]int

// Add returns the name for a URL: its host, with a number if it is not the first on that host.
func (names ReceiverNames) Add(u *url.URL) string {
	names[u.Host]++
	if names[u.Host] == 1 {
		return u.Host
	}
	return fmt.Sprintf("%s#%d", u.Host, names[u.Host])
}

// TestName is the name of the alert in a test message.
const TestName = "GrapevineTest"

// NewTest returns the alert of a test message that a node sends.
func NewTest(node string, from Origin) Alert {
	return Alert{
		Labels: from.Labels.Merge(model.LabelSet{model.AlertNameLabel: TestName, "severity": "info", "cause": "test"}),
		Annotations: model.LabelSet{
			"summary":     "Test message from Grapevine",
			"description": model.LabelValue("Somebody ran grapevine test-message on " + node + ". No action is needed."),
		},
	}
}
