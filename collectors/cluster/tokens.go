package cluster

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/util/keyutil"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

// tokens checks whether an API server accepts the tokens of service accounts: that of the agent's pod stands for
// the existing ones, and the signing key for new ones.
type tokens struct {
	env        *check.Env
	api        *kube.Client
	options    kube.Options // with the server of api, unless that is the usual one
	signingKey string       // path on the node; empty: not known

	// Parsing a private key takes long, so the result is kept while the file has the same hash.
	parsedHash [sha256.Size]byte
	parsedKey  publicKey
}

// keySet has the keys with which the API server verifies tokens.
type keySet struct{ Keys []publicKey }

type publicKey struct {
	ID string `json:"kid"`
}

// ownTokenErrors are the answers to a TokenReview that concern one token: it is old, or its pod, node or account is gone.
var ownTokenErrors = regexp.MustCompile(`expired|invalidated|not found|does not match|deleted`)

func (t *tokens) check(ctx context.Context, r *report) error {
	var keys keySet
	var refusal string
	err := t.api.Get(ctx, "/openid/v1/jwks", &keys)
	switch {
	case err == nil:
		refusal, err = t.checkSigningKey(ctx, keys)
	case apierrors.IsUnauthorized(err):
		refusal, err = t.explainRejection(ctx, err)
	case apierrors.IsNotFound(err), apierrors.IsForbidden(err): // the credentials were accepted
		err = nil
	}
	if err != nil {
		return err
	}
	subject := r.about(fault.TokensKind, "tokens", "the API server")
	if refusal != "" {
		subject.Critical("refuses the tokens of service accounts: %s", refusal).Is(fault.RefusedTokens)
	}
	return nil
}

// explainRejection asks with the credentials of the kubelet why the agent's token is refused.
func (t *tokens) explainRejection(ctx context.Context, rejection error) (string, error) {
	token := t.api.Token(ctx)
	if token == "" {
		return "", rejection
	}
	kubelet, err := t.env.Kubernetes(kube.Options{Node: true, Server: t.options.Server, ServerName: t.options.ServerName})
	if err != nil {
		return "", rejection
	}
	request := map[string]map[string]string{"spec": {"token": token}}
	var review struct{ Status struct{ Error string } }
	err = kubelet.Call(ctx, http.MethodPost, "/apis/authentication.k8s.io/v1/tokenreviews", request, &review)
	if err != nil || review.Status.Error == "" {
		return "", rejection
	}
	reason := quote(strings.ReplaceAll(review.Status.Error, token, "TOKEN"))
	if ownTokenErrors.MatchString(reason) {
		return "", fmt.Errorf("the agent's own token is no longer valid: %s", reason)
	}
	return reason + ". Their key, issuer or audience may have changed", nil
}

// checkSigningKey returns a reason if the API server signs new tokens with a key that it does not accept.
func (t *tokens) checkSigningKey(ctx context.Context, accepted keySet) (string, error) {
	key, written := t.readSigningKey()
	if key.ID == "" || slices.Contains(accepted.Keys, key) {
		return "", nil
	}
	samples, err := t.api.Metrics(ctx, startMetric)
	if err != nil || len(samples) == 0 {
		return "", err
	}
	// The API server reads the file only when it starts. The time of that is exact to about a second.
	if written.After(time.Unix(int64(samples[0].Value)+2, 0)) {
		return "", nil
	}
	return "each new one is an invalid bearer token, because " + t.signingKey + " matches no --service-account-key-file", nil
}

// readSigningKey returns the public part of the key and the time of its file, or zero values.
func (t *tokens) readSigningKey() (key publicKey, written time.Time) {
	if t.signingKey == "" {
		return key, written
	}
	content, readErr := t.env.Files.Read(t.signingKey)
	info, statErr := t.env.Files.Stat(t.signingKey)
	if errors.Join(readErr, statErr) != nil {
		return key, written
	}
	if hash := sha256.Sum256(content); hash != t.parsedHash {
		t.parsedHash = hash
		t.parsedKey = parsePublicKey(content)
	}
	return t.parsedKey, info.ModTime()
}

// parsePublicKey returns the zero value if there is no key.
func parsePublicKey(content []byte) publicKey {
	keys, err := keyutil.ParsePublicKeysPEM(content)
	if err != nil {
		return publicKey{}
	}
	encoded, err := x509.MarshalPKIXPublicKey(keys[0])
	if err != nil {
		return publicKey{}
	}
	hash := sha256.Sum256(encoded)
	return publicKey{ID: base64.RawURLEncoding.EncodeToString(hash[:])}
}
