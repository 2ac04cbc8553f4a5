package smoke

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestExplainError(t *testing.T) {
	answer := func(code int, reason, message string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { refuse(w, code, reason, message) }
	}
	hangUp := func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }
	for name, c := range map[string]struct {
		handler    http.HandlerFunc
		isFirst    bool // nothing was created yet
		wantStatus health.Status
		wantReason string
	}{
		"no API server":      {hangUp, true, health.Unknown, "the API server api:6443 does not answer: "},
		"webhook hangs":      {hangUp, false, health.Critical, "the API server api:6443 did not create pods: "},
		"wrong credentials":  {answer(401, "Unauthorized", "Unauthorized"), false, health.Unknown, "the API server api:6443 rejected the credentials: 401"},
		"no permission":      {answer(403, "Forbidden", "exceeded quota"), false, health.Unknown, "the API server api:6443 refused to create pods: exceeded quota"},
		"overloaded":         {answer(429, "TooManyRequests", "try later"), false, health.Unknown, "the API server api:6443 refused to create pods: try later"},
		"no service account": {answer(403, "Forbidden", "error looking up service account"), false, health.Critical, "the controller manager has not initialized the namespace grapevine-smoke: "},
		"webhook is down":    {answer(500, "InternalError", "connection refused"), false, health.Critical, "the API server api:6443 cannot create pods: connection refused"},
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
