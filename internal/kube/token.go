package kube

import (
	"bytes"
	"context"
	"encoding/base64"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/limited"
)

// Token returns the token of a service account that the client sends, and "" if it has other credentials.
func (c *Client) Token(ctx context.Context) string {
	current, err := c.currentCredentials(ctx)
	if err != nil {
		return ""
	}
	token := current.config.BearerToken
	if renewed, err := current.source.readFile(current.config.BearerTokenFile, limited.SettingsFile); err == nil {
		token = strings.TrimSpace(string(renewed))
	}
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return ""
	}
	claims, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil || !bytes.Contains(claims, []byte(`"system:serviceaccount:`)) {
		return ""
	}
	return token
}
