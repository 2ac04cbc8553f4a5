package component

import (
	"fmt"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/kube"
)

func TestWrongServer(t *testing.T) {
	server := httptest.NewServer(nil)
	defer server.Close()
	const kubeconfig = "current-context: c\ncontexts: [{name: c, context: {cluster: c}}]\nclusters: [{name: c, cluster: {server: %q}}]"
	env := checktest.Node(t, map[string]string{"/etc/kubernetes/kubelet.conf": fmt.Sprintf(kubeconfig, server.URL)})
	c := &checker{env: env, hasKubeconfig: true}
	now := time.Now()
	expect := func(when string, pause time.Duration, err error, want bool) {
		t.Helper()
		now = now.Add(pause)
		if got := c.hasWrongServer(t.Context(), now, err); got != want {
			t.Errorf("%s: got %v", when, got)
		}
	}
	refused := &kube.Error{Form: fault.NotRunning}
	expect("at the first refusal", 0, refused, false)
	expect("after a restart of the server", serverPatience, nil, false)
	expect("at the next restart", time.Second, refused, false)
	expect("when it keeps refusing", serverPatience, refused, true)
	server.Close()
	expect("when the server of the kubelet is down, too", time.Second, refused, false)
}
