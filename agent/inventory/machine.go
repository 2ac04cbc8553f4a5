package inventory

import (
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/prometheus/procfs"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

// sysctls are those whose wrong values break clusters.
var sysctls = []string{
	"net.ipv4.ip_forward", "net.ipv6.conf.all.forwarding", "net.ipv6.conf.all.disable_ipv6", "net.ipv4.conf.all.rp_filter",
	"net.bridge.bridge-nf-call-iptables", "net.netfilter.nf_conntrack_max", "net.ipv4.ip_local_port_range",
	"net.ipv4.neigh.default.gc_thresh3", "fs.inotify.max_user_instances", "kernel.pid_max", "vm.overcommit_memory",
}

var prettyName = lazy.MustCompile(`(?m)^PRETTY_NAME=["']?([^"'\n]+)`)

// OperatingSystem returns the name of the distribution, such as "Debian GNU/Linux 13 (trixie)"; empty if it is not known.
func OperatingSystem(files nodefiles.Files) string {
	release, _ := files.Read("/etc/os-release") // some systems have none
	name := prettyName.FindSubmatch(release)
	if name == nil {
		return ""
	}
	return text.Clip(string(name[1]), 100)
}

// addReported adds what a check knows. A command is described by its flags, and not compared between nodes.
func (found items) addReported(f health.Fact) {
	if change.ParseKey(f.Subject).Kind != change.Command {
		found.addValue(f.Subject, f.Value)
		return
	}
	flags := parsed{}
	for name := range nodefiles.Flags(strings.Fields(f.Value)) {
		flags["--"+name] = nil
	}
	found[text.Clip(f.Subject, 200)] = item{Digest: digest(f.Value), Summary: "edited", Settings: flags.settings()}
}

// addValue adds a harmless value, unless it is empty.
func (found items) addValue(subject, value string) {
	if value != "" {
		found[text.Clip(subject, 200)] = plainItem(text.Clip(value, 200))
	}
}

func readSysctl(files nodefiles.Files, name string) string {
	value, _ := nodefiles.ReadKernelFile(filepath.Join(files.Proc, "sys", strings.ReplaceAll(name, ".", "/"))) // its module may not be loaded
	return strings.Join(strings.Fields(string(value)), " ")
}

func (found items) addMachine(files nodefiles.Files, known items) {
	sysctl := func(name string) string { return readSysctl(files, name) }
	found.addValue(change.Subject(change.HostName.Kind, change.HostName.Name), sysctl("kernel.hostname"))
	found.addValue(change.Subject(change.Machine, "kernel"), sysctl("kernel.osrelease"))
	found.addValue(change.Subject(change.Machine, "OS"), OperatingSystem(files))
	found.addValue(change.Subject(change.Machine, "architecture"), runtime.GOARCH)
	for _, name := range sysctls {
		found.addValue(change.Subject(change.Sysctl, name), sysctl(name))
	}
	boot := change.Subject(change.Boot, "machine")
	if id := sysctl("kernel.random.boot_id"); id != "" && id != known[boot].Digest {
		found[boot] = item{Digest: id, Summary: "rebooted", Changed: BootTime(files)}
	}
}

// BootTime returns when the node was booted, or the zero time if that is not known.
func BootTime(files nodefiles.Files) time.Time {
	proc, err := procfs.NewFS(files.Proc)
	if err != nil {
		return time.Time{}
	}
	stat, err := proc.Stat()
	if err != nil {
		return time.Time{}
	}
	return time.Unix(int64(stat.BootTime), 0).UTC()
}
