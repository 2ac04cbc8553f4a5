package cluster

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/util/keyutil"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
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

	// witness is a token of the agent that stands for those of other pods. When the agent gets a new one, that takes its
	// place only if the old one is not refused.
	witness  string
	refusals refusals
	// badSigner is the start time of the API server if it is known to sign with a key that it does not accept.
	badSigner float64

	// Parsing a private key takes long, so the result is kept while the file has the same hash.
	parsedHash [sha256.Size]byte
	parsedKey  publicKey
}

// refusals follows the requests that an API server refuses after the agent has got a token that works.
type refusals struct {
	first, last time.Time // when the count was seen to change; zero: it is not followed
	read        time.Time
	count       float64
}

const (
	authenticationMetric = "authentication_attempts"
	// retryTime is longer than the pause of a client whose requests are refused.
	retryTime = 2 * time.Minute
	// tokenRenewalTime is the time within which kubelets renew the tokens of all pods.
	tokenRenewalTime = time.Hour
)

// keySet has the keys with which the API server verifies tokens.
type keySet struct{ Keys []publicKey }

type publicKey struct {
	ID string `json:"kid"`
}

// ownTokenErrors are the answers to a TokenReview that concern one token or one request: the token is too old or too new,
// its pod, node or account is gone, or the API server could not look them up.
var ownTokenErrors = lazy.MustCompile(`expired|not valid yet|in the future|invalidated|not found|does not match|deleted|deadline|timed out|canceled`)

func (t *tokens) check(ctx context.Context, r *report) error {
	var keys keySet
	err := t.api.Get(ctx, "/openid/v1/jwks", &keys)
	if apierrors.IsNotFound(err) || apierrors.IsForbidden(err) { // the credentials were accepted
		err = nil
	}
	var refusal string
	switch {
	case err == nil:
		refusal, err = t.checkAccepted(ctx, keys, r.Now())
	case apierrors.IsUnauthorized(err):
		refusal, err = t.explainRejection(ctx, err)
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

// checkAccepted looks for other tokens that are refused while the agent's credentials are accepted.
func (t *tokens) checkAccepted(ctx context.Context, keys keySet, now time.Time) (string, error) {
	current := t.api.Token(ctx)
	if t.witness != "" && t.witness != current {
		if refusal, err := t.checkOldToken(ctx, now); refusal != "" || err != nil {
			return refusal, err
		}
	}
	t.witness = current
	t.refusals = refusals{}
	return t.checkSigningKey(ctx, keys)
}

// checkOldToken returns a reason while the agent's earlier token is refused, and other clients are refused too.
func (t *tokens) checkOldToken(ctx context.Context, now time.Time) (string, error) {
	reason, err := t.review(ctx, t.witness)
	if reason == "" || ownTokenErrors.MatchString(reason) {
		return "", err
	}
	if goOn, err := t.refusals.goOn(ctx, t.api, now); !goOn {
		return "", err
	}
	return reason + ". Their key, issuer or audience may have changed. New tokens are accepted", nil
}

// goOn reports whether the API server has refused requests lately.
func (f *refusals) goOn(ctx context.Context, api *kube.Client, now time.Time) (bool, error) {
	f.first = cmp.Or(f.first, now)
	if now.Sub(f.read) >= metricsInterval {
		samples, err := api.Metrics(ctx, authenticationMetric)
		if err != nil {
			return false, err
		}
		count := 0.0
		for _, sample := range samples {
			if sample.Metric["result"] == "error" {
				count += float64(sample.Value)
			}
		}
		if count != f.count {
			f.last = now
		}
		f.count = count
		f.read = now
	}
	return now.Sub(f.last) < retryTime && now.Sub(f.first) < tokenRenewalTime, nil
}

// explainRejection says why the agent's token is refused.
func (t *tokens) explainRejection(ctx context.Context, rejection error) (string, error) {
	// The kubelet may have renewed the token, while the client still sends the old one.
	for _, token := range slices.Compact([]string{t.api.Token(ctx), t.witness}) {
		reason, _ := t.review(ctx, token) // the rejection says more than its error
		if ownTokenErrors.MatchString(reason) {
			return "", fmt.Errorf("the agent's own token is not valid: %s", reason)
		}
		if reason != "" {
			t.witness = token
			return reason + ". Their key, issuer or audience may have changed", nil
		}
	}
	return "", rejection
}

// review asks with the credentials of the kubelet why a token is refused. It returns "" if it is not, or if there are no
// credentials for that.
func (t *tokens) review(ctx context.Context, token string) (string, error) {
	kubelet, noCredentials := t.env.Kubernetes(kube.Options{Node: true, Server: t.options.Server, ServerName: t.options.ServerName})
	canAsk := noCredentials == nil && token != ""
	if !canAsk {
		return "", nil
	}
	request := map[string]map[string]string{"spec": {"token": token}}
	var review struct{ Status struct{ Error string } }
	err := kubelet.Call(ctx, http.MethodPost, "/apis/authentication.k8s.io/v1/tokenreviews", request, &review)
	apiErr, isAPIError := errors.AsType[*kube.Error](err)
	mayNotAsk := isAPIError && apiErr.IsCredentials
	if mayNotAsk && t.refusals.first.IsZero() {
		return "", nil
	}
	return quote(strings.ReplaceAll(review.Status.Error, token, "TOKEN")), err
}

// checkSigningKey returns a reason if the API server signs new tokens with a key that it does not accept.
func (t *tokens) checkSigningKey(ctx context.Context, accepted keySet) (string, error) {
	key, written := t.readSigningKey()
	isWrongKey := key.ID != "" && len(accepted.Keys) > 0 && !slices.Contains(accepted.Keys, key)
	if !isWrongKey && t.badSigner == 0 {
		return "", nil
	}
	samples, err := t.api.Metrics(ctx, startMetric)
	if err != nil || len(samples) == 0 {
		return "", err
	}
	// The API server reads the file only when it starts. The time of that is exact to about a second.
	started := float64(samples[0].Value)
	isInUse := !written.After(time.Unix(int64(started)+2, 0))
	switch {
	case isWrongKey && isInUse:
		t.badSigner = started
		return "each new one is an invalid bearer token, because " + t.signingKey + " matches no --service-account-key-file", nil
	case t.badSigner == started:
		return "each new one is an invalid bearer token, because it still signs with the key that " + t.signingKey + " had at its start", nil
	}
	t.badSigner = 0
	return "", nil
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
