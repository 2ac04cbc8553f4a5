package main

import (
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/notify/alert"
	"github.com/grapevine-mesh/grapevine/agent/web"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestTestMessage(t *testing.T) {
	address := startFakeAgent(t, web.TestMessagePath, []alert.Delivery{
		{Receiver: "webhook chat", Format: "slack", Failure: "404 Not Found", Answer: "no_service"},
		{Receiver: "Alertmanager am:9093"},
	})
	code, stdout, _ := runProgram(t, "test-message", "--url", address)
	want := "FAILED  webhook chat (format slack): 404 Not Found: no_service\nOK      Alertmanager am:9093\n"
	if code != int(health.Critical) || stdout != want {
		t.Errorf("exit code %d, printed:\n%s", code, stdout)
	}
}
