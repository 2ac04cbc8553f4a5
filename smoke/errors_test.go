package smoke

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestExplainError(t *testing.T) {
	answer := func(code int, reason, message string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { refuse(w, code, reason, message) }
	}
	terminating := func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, `{"status": "Failure", "details": {"causes": [{"reason": "NamespaceTerminating"}]}}`)
	}
	hangUp := func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }
	for name, c := range map[string]struct {
		handler    http.HandlerFunc
		isFirst    bool // nothing was created yet
		wantStatus health.Status
		wantReason string
	}{
		"no API server":        {hangUp, true, health.Unknown, "the API server api:6443 does not answer: "},
		"webhook hangs":        {hangUp, false, health.Critical, "the API server api:6443 did not create pods: "},
		"wrong credentials":    {answer(401, "Unauthorized", "Unauthorized"), false, health.Unknown, "the API server api:6443 rejected the credentials: 401"},
		"no permission":        {answer(403, "Forbidden", "exceeded quota"), false, health.Unknown, "the API server api:6443 refused to create pods: exceeded quota"},
		"overloaded":           {answer(429, "TooManyRequests", "try later"), false, health.Unknown, "the API server api:6443 refused to create pods: try later"},
		"no service account":   {answer(403, "Forbidden", "error looking up service account"), false, health.Critical, "the controller manager has not initialized the namespace grapevine-smoke: "},
		"namespace is removed": {terminating, false, health.Unknown, "the namespace grapevine-smoke is being removed"},
		"webhook is down":      {answer(500, "InternalError", "connection refused"), false, health.Critical, "the API server api:6443 cannot create pods: connection refused"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newFakeRun(t, c.handler)
			r.mayHaveObjects = !c.isFirst
			err := r.request(t.Context(), http.MethodPost, podResource, "", nil, nil)
			v := r.explainError("create pods", err)
			if v.status != c.wantStatus || !strings.HasPrefix(v.reason, c.wantReason) {
				t.Errorf("%v: %s", v.status, v.reason)
			}
		})
	}
}

func TestLeaseErrors(t *testing.T) {
	for denied, want := range map[string]string{
		http.MethodGet: "the API server denied access: 403 for /apis/coordination.k8s.io/v1/namespaces/n/leases/l, no right",
		http.MethodPut: "no right",
	} {
		client := openFakeAPI(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == denied {
				refuse(w, http.StatusForbidden, "Forbidden", "no right")
				return
			}
			writeJSON(w, struct{}{})
		}))
		_, err := client.Lease("n", "l").Hold(t.Context(), "n1", time.Minute)
		if got := describeLeaseError(err); got != want {
			t.Errorf("%s: %s", denied, got)
		}
	}
}

func TestBrokenCredentials(t *testing.T) {
	r := newRun(t.Context(), openClient(t, filepath.Join(t.TempDir(), "missing")), Default(), Options{})
	if v := r.selectNodes(t.Context()); v.status != health.Unknown || !strings.HasPrefix(v.reason, "the API server cannot be queried: no credentials: ") {
		t.Errorf("%v: %s", v.status, v.reason)
	}
}

// Each case has the responses to the requests in their order: a code, a reason and a message. All further ones succeed.
func TestPrepareNamespace(t *testing.T) {
	const missing, found = "404 NotFound no", "200 - -"
	for name, c := range map[string]struct {
		responses    []string
		wantRequests int
		wantReason   string
	}{
		"no right to read it":         {[]string{"403 Forbidden no"}, 1, ""},
		"no right to create it":       {[]string{missing, "403 Forbidden no"}, 2, "the API server api:6443 refused to create namespaces: no"},
		"another run has created it":  {[]string{missing, "409 AlreadyExists no"}, 3, ""},
		"a conflict":                  {[]string{missing, "409 Conflict no"}, 4, ""},
		"an overload":                 {[]string{missing, "429 TooManyRequests no"}, 4, ""},
		"a quota without its usage":   {[]string{missing, "403 Forbidden status unknown for quota"}, 4, ""},
		"no right to read the quota":  {[]string{found, "403 Forbidden no"}, 2, ""},
		"another run creates a quota": {[]string{found, missing, "409 AlreadyExists no"}, 3, ""},
	} {
		t.Run(name, func(t *testing.T) {
			var requests atomic.Int64
			r := newFakeRun(t, func(w http.ResponseWriter, _ *http.Request) {
				response := found
				if i := int(requests.Add(1)) - 1; i < len(c.responses) {
					response = c.responses[i]
				}
				if response == found {
					writeJSON(w, struct{}{})
					return
				}
				fields := strings.SplitN(response, " ", 3)
				code, _ := strconv.Atoi(fields[0])
				refuse(w, code, fields[1], fields[2])
			})
			if v := r.prepareNamespace(t.Context()); v.reason != c.wantReason || int(requests.Load()) != c.wantRequests {
				t.Errorf("%d requests: %q", requests.Load(), v.reason)
			}
		})
	}
}
