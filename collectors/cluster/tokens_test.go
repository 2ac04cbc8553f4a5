package cluster

import (
	"encoding/base64"
	"fmt"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/try"
)

const wrongKey = "[invalid bearer token, invalid signature]"

func accountToken(signature string) string {
	return "e30." + base64.RawURLEncoding.EncodeToString([]byte(`{"sub": "system:serviceaccount:a:agent"}`)) + "." + signature
}

// startWithToken starts an agent whose token is in a file, on a node with the credentials of a kubelet.
func startWithToken(t *testing.T, env *check.Env, server *generated) (a *agent, tokenFile string) {
	tokenFile = t.TempDir() + "/token"
	try.Must(t, os.WriteFile(tokenFile, []byte(accountToken("old")), 0o600))
	secure := httptest.NewTLSServer(server) // clients send tokens only with TLS
	t.Cleanup(secure.Close)
	kubeconfig := writeKubeconfig(t, secure.URL, "kubelet")
	content, err := os.ReadFile(kubeconfig)
	try.Must(t, err)
	try.Must(t, os.MkdirAll(env.Files.Path("/etc/kubernetes"), 0o700))
	try.Must(t, os.WriteFile(env.Files.Path("/etc/kubernetes/kubelet.conf"), content, 0o600))
	try.Must(t, os.WriteFile(kubeconfig, []byte(strings.Replace(string(content), `token: "kubelet"`, "tokenFile: "+tokenFile, 1)), 0o600))
	return startAgent(t, env, kubeconfig, noon), tokenFile
}

// The key is replaced, and the agent gets a new token, as after a restart of its kubelet. Other pods keep their old ones.
func TestNewTokenIsNoRecovery(t *testing.T) {
	for name, tc := range map[string]struct {
		reason     string
		refusals   int // more in each run
		isRestored bool
		ends       time.Duration // 0: nothing is wrong
	}{
		"other clients stay refused": {reason: wrongKey, refusals: 5, ends: tokenRenewalTime},
		"all pods are replaced":      {reason: wrongKey, ends: retryTime},
		"the key is restored":        {reason: wrongKey, refusals: 5, isRestored: true, ends: time.Minute},
		"an ordinary renewal":        {},
		"the old token has expired":  {reason: "[invalid bearer token, service account token has expired]", refusals: 5},
	} {
		t.Run(name, func(t *testing.T) {
			server := serve(t, &generated{})
			env := emptyNode(t)
			a, tokenFile := startWithToken(t, env, server)
			expectQuiet(t, a.runs(t, 1))
			try.Must(t, os.WriteFile(tokenFile, []byte(accountToken("new")), 0o600))
			server.change(func() { server.reviews = map[string]string{accountToken("old"): tc.reason} })
			var lasted time.Duration
			for run := 0; ; run++ {
				server.change(func() {
					server.texts = map[string]string{"metrics": fmt.Sprintf("%s{result=\"error\"} %d\n", authenticationMetric, 9+run*tc.refusals)}
				})
				if seen := a.runs(t, 1); !seen.Is("tokens", health.Critical, "invalid signature") || lasted > tc.ends {
					expectQuiet(t, seen)
					break
				}
				a.now = a.now.Add(50 * time.Second)
				lasted += time.Minute
				if tc.isRestored {
					server.change(func() { server.reviews = nil })
				}
			}
			if lasted != tc.ends {
				t.Errorf("the problem has lasted for %v", lasted)
			}
		})
	}
}

// Another agent checks the API server and the objects, and may have a new token.
func TestRefusedWorkerIsAWitness(t *testing.T) {
	server := serve(t, &generated{refused: map[string]string{accountToken("old"): wrongKey}})
	env := emptyNode(t)
	env.Members = factMesh{facts: map[string]health.Facts{"cp-1": {
		{Name: health.CanAsk, Subject: clusterJob, Value: "true"}, {Name: health.CanAsk, Subject: serverJob, Value: "true"},
	}}}
	a, _ := startWithToken(t, env, server)
	a.runs(t, 1).Expect("tokens", health.Critical, "invalid signature")
	server.change(func() { server.isDown = true })
	if seen := a.runs(t, 20); !slices.Contains(seen.Unchanged, "tokens") {
		t.Errorf("while the API server restarts, the agent holds %v", seen.Unchanged)
	}
	server.change(func() {
		server.isDown = false
		server.refused = nil
	})
	a.runs(t, 1).Expect("tokens", health.OK)
}
