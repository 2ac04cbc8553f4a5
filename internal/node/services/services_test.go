package services

import (
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/fault"
)

func TestState(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	ago := func(d time.Duration) uint64 { return uint64(now.Add(-d).UnixMicro()) }
	for name, c := range map[string]struct {
		unit unit
		want fault.ServiceState
	}{
		"runs":                      {unit{"loaded", "active", "running", 0, ago(time.Second)}, ""},
		"has crashed long ago":      {unit{"loaded", "active", "running", 3, ago(time.Hour)}, ""},
		"is not installed":          {unit{"not-found", "inactive", "dead", 0, 0}, ""},
		"was stopped":               {unit{"loaded", "inactive", "dead", 0, 0}, fault.ServiceStopped},
		"was stopped after a crash": {unit{"loaded", "inactive", "dead", 2, ago(time.Second)}, fault.ServiceStopped},
		"is masked":                 {unit{"masked", "inactive", "dead", 0, 0}, fault.ServiceStopped},
		"is not restarted":          {unit{"loaded", "failed", "failed", 0, ago(time.Hour)}, fault.ServiceFails},
		"waits for its restart":     {unit{"loaded", "activating", "auto-restart", 0, ago(time.Hour)}, fault.ServiceFails},
		"starts between crashes":    {unit{"loaded", "activating", "start", 4, ago(2 * time.Second)}, fault.ServiceFails},
		"runs between crashes":      {unit{"loaded", "active", "running", 4, ago(time.Second)}, fault.ServiceFails},
		"waits":                     {unit{"loaded", "activating", "start", 0, ago(20 * time.Second)}, fault.ServiceStarting},
		"waits after a crash":       {unit{"loaded", "activating", "start", 1, ago(time.Minute)}, fault.ServiceStarting},
	} {
		if got := c.unit.state(now); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
