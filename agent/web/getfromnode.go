package web

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/limited"
	"github.com/grapevine-mesh/grapevine/internal/base/sharedcall"
)

const (
	// askTimeout is how long another node may take to answer. Pages are shown without its answer then.
	askTimeout = 2 * time.Second
	// maxAnswerAge is less than updateInterval, so that each update has new values.
	maxAnswerAge = 4 * time.Second
	// maxAnswerSize is in bytes. A node with a thousand results has less.
	maxAnswerSize = 2 << 20
	// maxAnswers is how many answers are kept.
	maxAnswers = 32
)

// answerLimits have each node asked once in some seconds, however many people look.
var answerLimits = sharedcall.Limits{MaxAge: maxAnswerAge, MaxKeys: maxAnswers}

// getFromNode requests a path of routesForNodes from another node, and decodes its JSON.
func getFromNode(ctx context.Context, dial func(context.Context) (net.Conn, error), path string, answer any) error {
	err := getLimited(ctx, dial, path, maxAnswerSize, answer)
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("it has not answered within %v", askTimeout)
	}
	return err
}

// getLimited is like getFromNode, for an answer of at most size bytes.
func getLimited(ctx context.Context, dial func(context.Context) (net.Conn, error), path string, size int64, answer any) error {
	client := http.Client{Transport: &http.Transport{
		// The context that the Transport gives does not end with the request.
		DialContext:       func(context.Context, string, string) (net.Conn, error) { return dial(ctx) },
		DisableKeepAlives: true,
	}}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://mesh"+path, http.NoBody)
	if err != nil {
		return err
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New("its version of Grapevine does not report them")
	}
	return json.NewDecoder(limited.NewReader(response.Body, size)).Decode(answer)
}
