package main

import (
	"os"
	"strings"
	"testing"
)

// benchVariable makes this test binary run as the program.
const benchVariable = "GRAPEVINE_TEST_BENCH"

func TestMain(m *testing.M) {
	if os.Getenv(benchVariable) != "" {
		main()
	}
	// These are for the programs that tests start. The race detector must not sleep when they exit.
	_ = os.Setenv(benchVariable, "1")
	_ = os.Setenv("GORACE", "atexit_sleep_ms=0 "+os.Getenv("GORACE"))
	os.Exit(m.Run())
}

// Invalid arguments are rejected before anything is started.
func TestInvalidArguments(t *testing.T) {
	t.Parallel()
	for args, message := range map[string]string{
		"agent --duration=1s":              "--interval",
		"clients --clients=0":              "--clients",
		"serve --nodes=-1":                 "--nodes",
		"serve --change-interval=-1s":      "--change-interval",
		"serve --listen=127.0.0.1:nowhere": "listening",
		"unknown":                          "unknown",
	} {
		var out, errs strings.Builder
		code := run(t.Context(), strings.Fields(args), &out, &errs)
		if code != 1 || !strings.Contains(errs.String(), message) || out.Len() > 0 {
			t.Errorf("%s: exit code %d, %s%s", args, code, errs.String(), out.String())
		}
	}
}
