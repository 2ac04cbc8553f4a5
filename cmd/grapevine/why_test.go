package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestWhyAsJSON(t *testing.T) {
	routes := http.NewServeMux()
	routes.HandleFunc("/apis/batch/v1/namespaces/team-a/jobs/backup", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"spec": {"suspend": true}}`)
	})
	routes.HandleFunc("/api/v1/status", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"node": "node-1", "time": "2026-01-01T00:00:00Z"}`)
	})
	server := httptest.NewServer(routes)
	defer server.Close()
	kubeconfig := filepath.Join(t.TempDir(), "config")
	try.Must(t, os.WriteFile(kubeconfig, []byte(`
current-context: a
contexts: [{name: a, context: {cluster: a, namespace: team-a}}]
clusters: [{name: a, cluster: {server: "`+server.URL+`"}}]`), 0o600))

	code, stdout, stderr := runProgram(t, "why", "job", "backup", "-o", "json", "--kubeconfig="+kubeconfig, "--url="+server.URL)
	const want = `{"object":{"kind":"job","namespace":"team-a","name":"backup"},"verdict":"application","text":"it is suspended","status":"critical",` +
		`"findings":[{"verdict":"application","text":"it is suspended"}],"looked_at":["the job","the agents' status"]}`
	var got bytes.Buffer
	if err := json.Compact(&got, []byte(stdout)); err != nil || code != 2 || got.String() != want || stderr != "" {
		t.Errorf("got the exit code %d and\n%s%s\nwant 2 and\n%s", code, stdout, stderr, want)
	}
}
