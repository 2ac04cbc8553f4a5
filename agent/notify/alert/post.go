package alert

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/post"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// Failure says why a receiver has not accepted a request. It has no secrets of the URL.
type Failure struct {
	Reason     string        // such as "404 Not Found" or "connection refused"
	Code       int           // of the response; 0 if there was none
	Answer     string        // what the receiver wrote; may be empty
	RetryAfter time.Duration // set if the receiver limits the rate of requests
}

func (f *Failure) Error() string {
	if f.Answer == "" {
		return f.Reason
	}
	return f.Reason + ": " + f.Answer
}

// maxText is the length of a reason or an answer, in bytes.
const maxText = 200

// Post sends a request. The error is a *Failure or post.ErrNoAnswer.
func Post(ctx context.Context, client *http.Client, to *url.URL, header http.Header, body []byte) error {
	_, err := Send(ctx, client, http.MethodPost, to, header, body)
	return err
}

// Send is Post with any method. It returns the beginning of the answer to a request that was accepted.
func Send(ctx context.Context, client *http.Client, method string, to *url.URL, header http.Header, body []byte) (string, error) {
	answer, err := post.Send(ctx, client, method, to, header, body)
	switch {
	case errors.Is(err, post.ErrNoAnswer):
		return "", err
	case err != nil:
		return "", &Failure{Reason: text.Clip(hideSecrets(err.Error(), to), maxText)}
	case answer.Code/100 == 2:
		return answer.Reason, nil
	}
	failure := &Failure{
		Reason: fmt.Sprintf("%d %s", answer.Code, http.StatusText(answer.Code)),
		Code:   answer.Code,
		Answer: text.Clip(hideSecrets(answer.Reason, to), maxText),
	}
	if answer.Code == http.StatusTooManyRequests {
		wait, _ := time.ParseDuration(answer.Header.Get("Retry-After") + "s") // zero without the header
		failure.RetryAfter = max(wait, time.Second)
	}
	return "", failure
}

// PostJSON is Post for content that is sent as JSON.
func PostJSON[T any](ctx context.Context, client *http.Client, to *url.URL, content T) error {
	body, err := json.Marshal(content)
	if err != nil {
		return err
	}
	return Post(ctx, client, to, http.Header{"Content-Type": {"application/json"}}, body)
}
