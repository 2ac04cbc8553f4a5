package kubelet

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// plenty is the share of a resource from which a node is not short of it. The kubelet's default thresholds are at most 15 %.
const plenty = 0.2

// signal is what the kubelet compares with an eviction threshold.
type signal struct {
	name             string // as in evictionHard
	of               string // for people: "the memory"
	available, total float64
}

// judgePressure reports a node that evicts pods, with the threshold that it is below if the kubelet's settings have one.
func (c *checker) judgePressure(subject *check.Subject, pressure corev1.NodeConditionType, since, why string) {
	s, threshold := findCrossed(c.env.Files.Kubelet(), readSignals(c.env.Files, pressure))
	if threshold != "" {
		why = fmt.Sprintf("%s of %s is available, and the kubelet's threshold %s is %s", text.Percent(s.available/s.total), s.of, s.name, threshold)
	}
	if threshold != "" && s.available >= plenty*s.total {
		subject.Warning("evicts pods because of a high threshold: %s. It has had %s since %s", why, pressure, since).Of(fault.EvictionKind)
		return
	}
	finding := subject.Warning("has %s and evicts pods: since %s, %s", pressure, since, why).Is(fault.Evicts)
	if pressure == corev1.NodeDiskPressure {
		finding.Blames(fault.FullDisk)
	}
}

// findCrossed returns the scarcest signal that is below one of its thresholds, and that threshold as it is written.
func findCrossed(config nodefiles.KubeletConfig, signals []signal) (crossed signal, threshold string) {
	for _, s := range signals {
		for _, written := range []string{config.EvictionHard[s.name], config.EvictionSoft[s.name]} {
			isScarcest := threshold == "" || s.available/s.total < crossed.available/crossed.total
			if s.total > 0 && s.available < parseThreshold(written, s.total) && isScarcest {
				crossed = s
				threshold = written
			}
		}
	}
	return crossed, threshold
}

// parseThreshold returns 0 for a threshold that is missing, invalid or turned off. The kubelet takes 100% for off.
func parseThreshold(written string, total float64) float64 {
	const maxLength = 20
	if len(written) > maxLength || written == "100%" {
		return 0
	}
	if number, isShare := strings.CutSuffix(written, "%"); isShare {
		percent, _ := strconv.ParseFloat(number, 64)
		return total * percent / 100
	}
	quantity, _ := resource.ParseQuantity(written)
	return quantity.AsApproximateFloat64()
}

// readSignals returns those that lead to a condition, as far as they can be read.
func readSignals(files nodefiles.Files, pressure corev1.NodeConditionType) []signal {
	switch pressure {
	case corev1.NodeMemoryPressure:
		return readMemory(files)
	case corev1.NodeDiskPressure:
		signals := readFileSystem(files, "nodefs", files.KubeletDirectory())
		// Of several directories, it is not known which the runtime uses.
		if images := files.Glob("/var/lib/containerd", "/var/lib/containers/storage", "/var/lib/rancher/*/agent/containerd"); len(images) == 1 {
			signals = append(signals, readFileSystem(files, "imagefs", images[0])...)
		}
		return signals
	}
	return nil
}

func readFileSystem(files nodefiles.Files, name, directory string) []signal {
	stat, err := nodefiles.Use(files, directory, func(local string) (stat unix.Statfs_t, err error) {
		err = unix.Statfs(local, &stat)
		return stat, err
	})
	if err != nil {
		return nil
	}
	block := float64(stat.Bsize)
	return []signal{
		{name + ".available", "the disk of " + directory, float64(stat.Bavail) * block, float64(stat.Blocks) * block},
		{name + ".inodesFree", "the supply of inodes of " + directory, float64(stat.Ffree), float64(stat.Files)},
	}
}

func readMemory(files nodefiles.Files) []signal {
	proc, err := procfs.NewFS(files.Proc)
	if err != nil {
		return nil
	}
	memory, err := proc.Meminfo()
	if err != nil || memory.MemAvailableBytes == nil || memory.MemTotalBytes == nil {
		return nil
	}
	return []signal{{"memory.available", "the memory", float64(*memory.MemAvailableBytes), float64(*memory.MemTotalBytes)}}
}
