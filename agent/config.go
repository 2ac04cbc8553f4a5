package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/grapevine-mesh/grapevine/agent/notify/alertmanager"
	"github.com/grapevine-mesh/grapevine/agent/notify/kubernetes"
	"github.com/grapevine-mesh/grapevine/agent/notify/webhook"
	"github.com/grapevine-mesh/grapevine/agent/remote"
	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/mesh"
	"github.com/grapevine-mesh/grapevine/mesh/credentials"
	"github.com/grapevine-mesh/grapevine/mesh/spread"
)

// Config has the values of the flags. File names may be empty: then there is no such file.
type Config struct {
	Node        string
	ClusterName string // for people; empty: Mesh.Cluster. Unlike that, it does not decide who may join
	Version     string // of this program
	ConfigFile  string
	StoragePath string
	Paths       nodefiles.Files
	NoLogs      bool             // results get no lines from logs
	Now         func() time.Time // the clock of the node, which other nodes compare with theirs; nil: time.Now

	WebListen     string // host:port; port 0: any free one
	WebConfigFile string // TLS and basic auth
	WebTimestamps bool

	Mesh         mesh.Config // only what flags set; KeepAll 0: 2000
	MeshTLS      credentials.Files
	MeshZone     string // where this node is; may be empty
	MeshService  string // NAMESPACE/NAME of the Service of the agents; may be empty
	MeshInsecure bool   // listen on any address without keys
	EchoListen   string // host:port, UDP and TCP

	ProbeNamespace string // of the probe pods

	HistoryMaxSize int // bytes; 0: no history is stored

	// Alertmanager has only what flags set. Without URLs nothing is sent.
	Alertmanager alertmanager.Config

	// Webhook has only what flags set. Without URLs nothing is sent.
	Webhook webhook.Config

	// Kubernetes has only what flags set.
	Kubernetes kubernetes.Config

	// Remote has only what flags set for long-term storage. Without URLs nothing is sent.
	Remote remote.Config

	// Collectors has the checks that are enabled (true) or disabled (false) by name. The others run if
	// their subject is on this node, unless NoDefaultCollectors is set.
	Collectors          map[string]bool
	NoDefaultCollectors bool

	Logger log.Logger
}

// validate finds the mistakes for which no file and no port is needed. It also sets the host of addresses
// without one: see restrictAddress.
func (c *Config) validate() error {
	if c.StoragePath == "" {
		return errors.New("--storage.path: must not be empty")
	}
	if c.MeshTLS != (credentials.Files{}) && (c.MeshTLS.CA == "" || c.MeshTLS.Cert == "" || c.MeshTLS.Key == "") {
		return errors.New("--mesh.tls-ca, --mesh.tls-cert and --mesh.tls-key belong together: one of them is missing")
	}
	for _, listen := range []struct {
		flag    string
		address *string
	}{
		{"--mesh.bind", &c.Mesh.Bind},
		{"--mesh.exchange", &c.Mesh.Transport},
		{"--web.listen-address", &c.WebListen},
		{"--echo.listen-address", &c.EchoListen},
	} {
		restricted, err := c.restrictAddress(*listen.address)
		if err != nil {
			return fmt.Errorf("%s: %w", listen.flag, err)
		}
		*listen.address = restricted
	}
	if err := validateService(c.MeshService); err != nil {
		return err
	}
	for _, node := range c.Mesh.Join {
		_, port, err := net.SplitHostPort(node)
		if err != nil { // a host without a port
			continue
		}
		if _, err := strconv.ParseUint(port, 10, 16); err != nil {
			return fmt.Errorf("--mesh.join: %q does not end with the number of a port", node)
		}
	}
	return nil
}

// restrictAddress returns the address on which to listen. An agent without keys listens only on loopback
// addresses, unless MeshInsecure is set. So an address without a host becomes 127.0.0.1.
func (c *Config) restrictAddress(address string) (string, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return "", fmt.Errorf("%q is not host:port", address)
	}
	switch {
	case c.Mesh.SecretFile != "" || c.MeshInsecure || hostaddr.IsLoopback(address):
		return address, nil
	case host == "":
		return net.JoinHostPort("127.0.0.1", port), nil
	}
	return "", fmt.Errorf("%s can be reached by others, but the mesh has no key: create one with grapevine keygen and give it to all nodes by --mesh.key-file, or allow this by --mesh.insecure", address)
}

// logWarnings logs settings that are allowed but may be a mistake.
func (c *Config) logWarnings() {
	if c.Mesh.SecretFile == "" && c.MeshInsecure {
		level.Warn(c.Logger).Log("msg", "the mesh has no key: everybody who reaches its ports can join it", "flag", "--mesh.insecure")
	} else if c.Mesh.SecretFile == "" {
		level.Warn(c.Logger).Log("msg", "listening on loopback only, because the mesh has no key; to connect nodes, run grapevine keygen > mesh.key once, copy the file to each node, and start each agent with --mesh.key-file=mesh.key --mesh.join=NODE")
	}
	for _, file := range []string{c.Mesh.SecretFile, c.MeshTLS.Key} {
		if file != "" && isAccessibleToOthers(file) {
			level.Warn(c.Logger).Log("msg", "every user of this host can read a key of the mesh; run chmod o= on it", "file", file)
		}
	}
}

func isAccessibleToOthers(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.Mode().Perm()&0o007 != 0
}

const (
	// publishInterval is how often each node publishes in all but large clusters. A node is down when
	// nothing has arrived for three intervals and two seconds.
	publishInterval = 5 * time.Second
	// maxNodes is more than any cluster has.
	maxNodes = 20_000
	// defaultKeepAll is for how many nodes each node keeps the metrics. They take 20 MB of memory and
	// 60 kB/s.
	defaultKeepAll = 2000
)

// meshConfig returns the whole configuration of the mesh.
func (c *Config) meshConfig(registry, shared prometheus.Registerer, findAgents func(context.Context) ([]string, error)) mesh.Config {
	m := c.Mesh
	m.Node = c.Node
	m.Version = c.Version
	m.StateFile = filepath.Join(c.StoragePath, "mesh.json")
	m.PublishInterval = publishInterval
	m.MaxNodes = maxNodes
	m.KeepAll = cmp.Or(m.KeepAll, defaultKeepAll)
	m.Logger = c.Logger
	m.Registry = registry
	m.Shared = shared
	if c.MeshService != "" {
		m.FindSeeds = findAgents
	}
	if c.MeshZone != "" {
		m.Tags = map[string]string{spread.ZoneTag: c.MeshZone}
	}
	if c.MeshTLS != (credentials.Files{}) {
		m.Certificates = &c.MeshTLS
	}
	return m
}

// startupTime is how long after the boot of the node problems are shown as unknown.
const startupTime = time.Minute

// startedUntil returns until when the node counts as just started. It reads the uptime, which does not
// change when the clock is set.
func startedUntil() time.Time {
	content, err := os.ReadFile("/proc/uptime")
	if err != nil {
		return time.Time{}
	}
	seconds, _, _ := strings.Cut(string(content), " ")
	uptime, err := time.ParseDuration(seconds + "s")
	if err != nil {
		return time.Time{}
	}
	return time.Now().Add(startupTime - uptime)
}
