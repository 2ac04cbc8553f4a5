package main

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/web"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestUnknownCommand(t *testing.T) {
	const upgrade = "does not know this command: upgrade it"
	old := startFakeAgent(t, web.HistoryPath, []history.Event{})
	other := startFakeAgent(t, "/other", nil)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "no such host", http.StatusNotFound)
	}))
	t.Cleanup(proxy.Close)
	for _, test := range []struct{ command, url, want string }{
		{"can-stop", old, upgrade},
		{"changes", old, upgrade},
		{"differences", old, upgrade},
		{"test-message", old, upgrade},
		{"history --from=2026-01-01", old, upgrade},
		{"history --to=2026-01-01", old, upgrade},
		{"status", other, "answers 404 Not Found: 404 page not found"},
		{"history", other, "answers 404 Not Found: 404 page not found"},
		{"changes", proxy.URL, "answers 404 Not Found: no such host"},
	} {
		code, stdout, stderr := runProgram(t, append(strings.Fields(test.command), "--url", test.url)...)
		_, said, _ := strings.Cut(stdout+stderr, test.url)
		if code != int(health.Unknown) || strings.TrimSpace(said) != test.want {
			t.Errorf("%+v: exit code %d, printed\n%s%s", test, code, stdout, stderr)
		}
	}
}
