package kubelet

import (
	"context"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestEvictionThresholds(t *testing.T) {
	const usual = "since noon, the kubelet's words"
	for name, tc := range map[string]struct {
		config, flags string
		available     string // of 1000 kB of memory
		isCause       bool
		words         string
	}{
		"a high share":       {config: "evictionHard: {memory.available: 95%}", available: "600", isCause: true, words: "60 % of the memory is available, and the kubelet's threshold memory.available is 95%"},
		"a high soft amount": {config: "evictionSoft: {memory.available: 1Gi}", available: "200", isCause: true, words: "is 1Gi"},
		"a flag":             {config: "evictionHard: {memory.available: 1%}", flags: "--eviction-hard=pid.available<5%,memory.available<70%", available: "600", isCause: true, words: "is 70%"},
		"a real shortage":    {config: "evictionHard: {memory.available: 95%}", available: "190", words: "19 % of the memory is available"},
		"it has recovered":   {config: "evictionHard: {memory.available: 60%}", available: "600", words: usual},
		"turned off":         {config: "evictionHard: {memory.available: 100%}", available: "600", words: usual},
		"another signal":     {config: "evictionHard: {nodefs.available: 95%}", available: "600", words: usual},
		"an invalid value":   {config: "evictionHard: {memory.available: much}", available: "600", words: usual},
	} {
		t.Run(name, func(t *testing.T) {
			env := checktest.Node(t, map[string]string{
				"/var/lib/kubelet/config.yaml": tc.config,
				"/etc/default/kubelet":         "KUBELET_EXTRA_ARGS=" + tc.flags,
				"/proc/meminfo":                "MemTotal: 1000 kB\nMemAvailable: " + tc.available + " kB\n",
			})
			env.Files.Proc = env.Files.Path("/proc")
			got := judgePressureIn(t, env, corev1.NodeMemoryPressure).Expect("node", health.Warning, tc.words)
			if (got.Fault == fault.Eviction) != tc.isCause || (got.Form == fault.Evicts) == tc.isCause {
				t.Errorf("it is %s in the form %s", got.Fault, got.Form)
			}
		})
	}
}

func TestThresholdOfTheDisk(t *testing.T) {
	env := checktest.Node(t, map[string]string{"/var/lib/kubelet/config.yaml": "evictionHard: {nodefs.available: 1Ei}"})
	judgePressureIn(t, env, corev1.NodeDiskPressure).
		Expect("node", health.Warning, "% of the disk of /var/lib/kubelet is available, and the kubelet's threshold nodefs.available is 1Ei")
}

func judgePressureIn(t *testing.T, env *check.Env, pressure corev1.NodeConditionType) checktest.Seen {
	return checktest.Of(func(_ context.Context, r *check.Report) error {
		(&checker{env: env}).judgePressure(r.About("node", "node n1"), pressure, "noon", "the kubelet's words")
		return nil
	}, time.Minute).Run(t)
}
