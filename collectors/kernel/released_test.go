package kernel

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/samples"
)

// A disk that a released version has seen become read-only is named, although the log of the kernel no longer has it.
func TestReleasedDamage(t *testing.T) {
	samples.Each(t, "damage.json", func(t *testing.T, v samples.Version) {
		env, _ := newBootedNode(t)
		put(t, env, map[string]string{
			logFile:    "",
			bootID:     "00000000-0000-4000-8000-000000000002\n",
			mountTable: rootMount + "31 30 8:16 / /var/lib/kubelet rw - ext4 /dev/sdb ro\n",
		})
		if err := os.WriteFile(filepath.Join(env.Storage, "damage.json"), v.Read(t, "damage.json"), 0o600); err != nil {
			t.Fatal(err)
		}
		checktest.Start(t, Check.Settings(), env).Run(t).Expect("sdb", health.Critical, "read-only")
	})
}
