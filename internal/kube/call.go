package kube

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"k8s.io/apimachinery/pkg/types"

	"github.com/grapevine-mesh/grapevine/internal/text"
)

// Get reads the object or list at a path, query included, into a type of k8s.io/api.
func (c *Client) Get(ctx context.Context, path string, into any) error {
	return c.Call(ctx, http.MethodGet, path, nil, into)
}

// Call sends a request with the object body, and reads the response into the object into. Both may be nil.
func (c *Client) Call(ctx context.Context, method, path string, body, into any) error {
	var content []byte
	if body != nil {
		var err error
		content, err = json.Marshal(body)
		if err != nil {
			return err
		}
	}
	answer := c.send(ctx, method, path, contentTypeOf(method, body), content)
	if answer.Err != nil || answer.Code >= http.StatusMultipleChoices {
		return newError(&answer, method, path)
	}
	if into != nil && json.Unmarshal(answer.Body, into) != nil {
		return &Error{
			Method:  method,
			Summary: "did not return an object",
			Details: path + ", " + answer.String(),
			cause:   fmt.Errorf("%s is no object of Kubernetes: %q", path, text.Clip(string(answer.Body), 80)),
		}
	}
	return nil
}

// StrategicMergePatch is a body for PATCH. All other bodies are objects for server-side apply.
type StrategicMergePatch struct{ json.RawMessage }

func contentTypeOf(method string, body any) string {
	if _, ok := body.(StrategicMergePatch); ok {
		return string(types.StrategicMergePatchType)
	}
	if method == http.MethodPatch {
		return string(types.ApplyPatchType)
	}
	return "application/json"
}
