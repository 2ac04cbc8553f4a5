package podstart

import (
	"errors"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/containers"
)

// The kubelet passes on the errors of runtimes, plugins and registries only as text.
var (
	connectionError = lazy.MustCompile(`(?i)dial (tcp|unix)|connection (refused|reset|timed out)|no route to host|is unreachable|i/o timeout|handshake timeout|failed to do request|pinging container registry`)
	diskError       = lazy.MustCompile(`no space left on device|read-only file system|input/output error|disk quota exceeded`)

	networkError = lazy.MustCompile(`(?i)set ?up network|pod network|\bcni\b`)
	// pluginStateError matches a missing file that the pod of a network plugin writes at its start.
	pluginStateError = lazy.MustCompile(`(open|stat) (/var)?(/run/\S+|/lib/calico/nodename): no such file or directory`)
	noAddressError   = lazy.MustCompile(`(?i)no (more )?(free |available )?(ips?|addresses)\b|range is full|failed to assign an ip|assigned 0 out of`)

	// podSettingError matches what a port or a limit of the pod can cause on a healthy node.
	podSettingError = lazy.MustCompile(`(?i)host ?port|cpu\.(max|cfs_quota_us)|memory limit too low`)

	tokenVolumeError      = lazy.MustCompile(`volume "kube-api-access-|failed to fetch token`)
	noServiceAccountError = lazy.MustCompile(`serviceaccounts? "[^"]*" (not found|is forbidden: .*being terminated)`)
	ownVolumeError        = lazy.MustCompile(`(?i)(secrets?|configmaps?|secretproviderclass\S*) "[^"]*" not found|non-existent (secret|config) key|hostPath type check|Multi-Attach`)
	noDriverError         = lazy.MustCompile(`driver name (\S+) not found`)
	generalMountError     = lazy.MustCompile(`^Unable to attach or mount volumes`)

	ownAdmissionError = lazy.MustCompile(`requested number of devices unavailable|not enough cpus available`)

	// noise takes the room of the reason. The ID of a sandbox also differs in each attempt.
	noise = lazy.MustCompile(`\(combined from similar events\): |Failed to create pod sandbox: | "[0-9a-f]{64}"`)
)

// Quote makes a message from the API fit for a finding: short, without secrets, and with its end, where the reason is.
func Quote(message string) string {
	return containers.ShortenError(errors.New(noise.ReplaceAllString(message, "")))
}
