package kube

import (
	"context"
	"net/http"
	"strings"
	"time"

	"k8s.io/client-go/rest"

	"github.com/grapevine-mesh/grapevine/internal/network/probe"
)

// userTimeout is how long one request of a UserClient may take.
const userTimeout = 10 * time.Second

// UserClient reads from an API server with the credentials of a user, and never tries other ones. Requests fail with
// an *Error.
type UserClient struct {
	server string
	http   *http.Client
}

// NewUserClient does not connect.
func NewUserClient(config *rest.Config) (*UserClient, error) {
	server, _, err := rest.DefaultServerUrlFor(config)
	if err != nil {
		return nil, err
	}
	client, err := rest.HTTPClientFor(config)
	return &UserClient{server: strings.TrimSuffix(server.String(), "/"), http: client}, err
}

// Get reads the object or list at a path, query included.
func (c *UserClient) Get(ctx context.Context, path string, into any) error {
	answer := c.request(ctx, path)
	return decode(&answer, http.MethodGet, path, into)
}

// GetText reads what is no object, such as a log.
func (c *UserClient) GetText(ctx context.Context, path string) (string, error) {
	answer := c.request(ctx, path)
	return string(answer.Body), CheckResponse(&answer, path)
}

func (c *UserClient) request(ctx context.Context, path string) probe.Answer {
	ctx, cancel := context.WithTimeout(ctx, userTimeout)
	defer cancel()
	outgoing, err := http.NewRequestWithContext(ctx, http.MethodGet, c.server+path, nil)
	if err != nil {
		return probe.Answer{Err: err}
	}
	return probe.Do(c.http, outgoing, nil)
}
