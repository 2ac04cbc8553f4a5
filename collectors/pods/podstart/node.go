package podstart

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/grapevine-mesh/grapevine/collectors/check"
)

// runtimeState is what the container runtime says about its sandboxes.
type runtimeState struct {
	err               error // why it has not answered
	newest            time.Time
	newestWithNetwork time.Time // of those that needed the network plugin
}

// askRuntime finds out how far the pods have come. Their status cannot tell, because the kubelet does not update it
// during the first pull.
func (t *Tracker) askRuntime(ctx context.Context, all []*corev1.Pod, waiting group) (state runtimeState) {
	waiting = inStage(waiting, creating)
	if len(waiting) == 0 {
		return state
	}
	ctx, cancel := check.Part(ctx, 0.4)
	defer cancel()
	var sandboxes map[string]time.Time
	sandboxes, state.err = t.Sandboxes(ctx, t.Files)
	for _, pod := range all {
		created := sandboxes[LocalUID(pod)]
		if created.After(state.newest) {
			state.newest = created
		}
		if created.After(state.newestWithNetwork) && !pod.Spec.HostNetwork {
			state.newestWithNetwork = created
		}
	}
	for _, p := range waiting {
		_, p.hasSandbox = sandboxes[LocalUID(p.Pod)]
		t.readLogDirectory(p)
	}
	return state
}

// hasOvertaken reports whether a similar pod has got a sandbox while p waited. Then the runtime is busy or repaired.
func (s runtimeState) hasOvertaken(p *waitingPod) bool {
	if p.Spec.HostNetwork {
		return s.newest.After(p.since)
	}
	return s.newestWithNetwork.After(p.since)
}

// readLogDirectory looks at what the kubelet creates after the volumes and before the sandbox.
func (t *Tracker) readLogDirectory(p *waitingPod) {
	path := filepath.Join(t.Files.PodLogs(), p.Namespace+"_"+p.Name+"_"+LocalUID(p.Pod))
	directory, err := t.Files.Stat(path)
	if err != nil {
		return
	}
	if logs, _ := t.Files.ReadDir(path); len(logs) > 0 {
		// A pending pod has run since its last status. The logs of another one may be from before a reboot.
		p.hasSandbox = p.hasSandbox || p.Status.Phase == corev1.PodPending
		return
	}
	p.reachedRuntime = true
	if mounted := directory.ModTime().Truncate(time.Second); mounted.After(p.since) {
		p.since = mounted
	}
	if p.event.isVolumeFailure() { // which is over
		p.inquiry = inquiry{}
	}
}

// requestRuntimeTest brings the test container forward when pods begin or cease to wait for the runtime.
func (t *Tracker) requestRuntimeTest(waiting group, runtime runtimeState) {
	var stalled []types.UID
	for _, p := range waiting {
		lacksSandbox := p.stage == creating && p.mayWaitForNode() && !runtime.hasOvertaken(p)
		if lacksSandbox || p.stage == createFailed {
			stalled = append(stalled, p.UID)
		}
	}
	if !slices.Equal(stalled, t.stalled) {
		t.Index.RecordStall()
	}
	t.stalled = stalled
}

func (t *Tracker) hasJustBooted() bool {
	content, _ := os.ReadFile(filepath.Join(t.Files.Proc, "uptime"))
	var seconds float64
	_, err := fmt.Sscan(string(content), &seconds)
	return err == nil && seconds < bootTime.Seconds()
}

// reservations is where the plugin host-local has a file for each address that it has given out.
const reservations = "/var/lib/cni/networks"

// describeFullRange is empty unless all IPv4 addresses for the pods of the node are reserved.
func (t *Tracker) describeFullRange() string {
	const unusable = 3 // network, gateway and broadcast
	for _, cidr := range append([]string{t.node.Spec.PodCIDR}, t.node.Spec.PodCIDRs...) {
		prefix, err := netip.ParsePrefix(cidr)
		if err != nil || !prefix.Addr().Is4() {
			continue
		}
		usable := 1<<(32-prefix.Bits()) - unusable
		networks, _ := t.Files.ReadDir(reservations) // other plugins have no such directory
		for _, network := range networks {
			directory := filepath.Join(reservations, network.Name())
			if t.countReserved(directory, prefix) == usable {
				return fmt.Sprintf("all %d addresses of %s are reserved in %s", usable, prefix, directory)
			}
		}
	}
	return ""
}

func (t *Tracker) countReserved(directory string, prefix netip.Prefix) (count int) {
	files, _ := t.Files.ReadDir(directory)
	for _, file := range files {
		if address, err := netip.ParseAddr(file.Name()); err == nil && prefix.Contains(address) {
			count++
		}
	}
	return count
}
