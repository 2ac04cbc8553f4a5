package nodefiles

import (
	"cmp"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// Etcd is how a member of etcd on this node is configured.
type Etcd struct {
	Config  string // file that configures it, or another file that exists only on nodes with etcd; may be empty
	URL     string // for clients, without a path
	Metrics string // URL of its metrics, without a path
	Data    string // directory; may be empty
	Log     string // directory of the write-ahead log, if it is not in Data

	// The files that clients need for TLS; empty without TLS.

	CA   string
	Cert string
	Key  string
}

// EtcdMember is a member of etcd on this node, and what runs it.
type EtcdMember struct {
	Etcd
	Purpose   health.EtcdPurpose
	Confirmed bool // Purpose is more than a guess
	IsRunning bool // its process was found

	Unit      string // its own service, without ".service"; may be empty
	Container string // in its static pod, unless that is named "etcd"
	Etcdctl   string // the command etcdctl, with the options for this member

	Advertised    []string     // URLs for clients
	PeerAddresses []netip.Addr // on which it listens for its peers

	listen      []string // URLs for clients
	isInstalled bool     // the file of an installer names it
	isService   bool
}

// IsSame reports whether two searches have found the same member.
func (m *EtcdMember) IsSame(other EtcdMember) bool {
	return hostOf(m.URL) == hostOf(other.URL) || areSetAndEqual(m.Config, other.Config) || areSetAndEqual(m.Unit, other.Unit)
}

// Serves reports whether a client reaches the member at host:port.
func (m *EtcdMember) Serves(host string) bool {
	if hostaddr.IsLoopback(host) {
		return slices.ContainsFunc(m.listen, func(u string) bool { return areOneSocket(hostOf(u), host) })
	}
	return slices.ContainsFunc(slices.Concat(m.listen, m.Advertised), func(u string) bool { return hostOf(u) == host })
}

func (m *EtcdMember) port() string { return portOf(hostOf(m.URL)) }

// etcdSettings are the settings of etcd that are needed.
var etcdSettings = []string{
	"advertise-client-urls",
	"cert-file",
	"config-file",
	"data-dir",
	"key-file",
	"listen-client-http-urls",
	"listen-client-urls",
	"listen-metrics-urls",
	"listen-peer-urls",
	"trusted-ca-file",
	"wal-dir",
}

// Etcd returns the first of EtcdMembers. The error wraps ErrAbsent if there is none, and is a *HangError
// if that is not known.
func (f Files) Etcd() (Etcd, error) {
	f, missed := f.Track()
	members := f.EtcdMembers()
	if len(members) == 0 {
		if err := turnedOff(f.Layouts(), distro.Etcd); err != nil {
			return Etcd{}, err
		}
		return Etcd{}, missed.Or(fmt.Errorf("etcd is %w: no installer has configured it here", ErrAbsent))
	}
	return members[0].Etcd, nil
}

// EtcdMembers returns the members of etcd on this node, also those that do not run. The main one comes first.
func (f Files) EtcdMembers() []EtcdMember {
	starts := f.findEtcdStarts()
	if len(starts) == 0 {
		return nil
	}
	servers := f.EtcdServers()
	var members []EtcdMember
	for i := range starts {
		m := f.describeMember(&starts[i])
		m.Purpose, m.Confirmed = f.findPurpose(&starts[i], &m, servers)
		members = append(members, m)
	}
	chooseMainMember(members)
	return members
}

func (f Files) describeMember(s *etcdStart) EtcdMember {
	m := EtcdMember{
		Etcd:        Etcd{Config: s.config, Data: cmp.Or(s.data(), s.layout.EtcdData), Log: s.onNode(s.values["wal-dir"])},
		IsRunning:   s.process != "",
		Unit:        s.service,
		Advertised:  strings.Fields(strings.ReplaceAll(s.values["advertise-client-urls"], ",", " ")),
		listen:      s.listenURLs(),
		isInstalled: s.layout.Etcd != "",
		isService:   s.layout.Installer == "" && !s.inStaticPod,
	}
	if s.container != "etcd" {
		m.Container = s.container
	}
	m.setClientFiles(s.layout, s.pathsOnNode(s.values))
	m.URL, m.Metrics = f.etcdURLs(s, m.CA != "")
	m.Etcdctl = s.etcdctl(m.Etcd)
	for listen := range strings.SplitSeq(s.values["listen-peer-urls"], ",") {
		if address := addressOf(hostOf(listen)); address.IsValid() {
			m.PeerAddresses = append(m.PeerAddresses, address)
		}
	}
	return m
}

// setClientFiles sets CA, Cert and Key.
func (e *Etcd) setClientFiles(layout distro.Layout, settings map[string]string) {
	trustedCA := settings["trusted-ca-file"]
	if layout.EtcdClient == "" {
		// There is no certificate for clients. That of the member works, too, because etcd itself uses
		// it as a client.
		e.CA = trustedCA
		e.Cert = settings["cert-file"]
		e.Key = settings["key-file"]
		return
	}
	client := layout.EtcdClient
	e.CA = layout.EtcdCA
	if trustedCA != "" {
		// kubeadm's certificatesDir may be another directory.
		client = filepath.Join(filepath.Dir(trustedCA), filepath.Base(layout.EtcdClient))
		e.CA = trustedCA
	}
	e.Cert = client + ".crt"
	e.Key = client + ".key"
}

// etcdctl returns the command etcdctl with the options that the member requires.
func (s *etcdStart) etcdctl(e Etcd) string {
	command := "etcdctl"
	if s.inStaticPod || s.layout.Manifests != "" { // the node itself has no etcdctl
		command = strings.Replace(distro.ExecInEtcd, "etcd", cmp.Or(s.container, "etcd"), 1) + " etcdctl"
		e.setClientFiles(s.layout, s.values) // the paths in the container
	}
	if key := s.layout.EtcdctlKey; key != "" {
		e.Cert = key + ".crt"
		e.Key = key + ".key"
	}
	if e.CA != "" {
		command += fmt.Sprintf(" --cacert=%s --cert=%s --key=%s", text.ShellQuote(e.CA), text.ShellQuote(e.Cert), text.ShellQuote(e.Key))
	}
	isDefault := strings.HasSuffix(e.URL, "//127.0.0.1:2379")
	if !isDefault {
		command += " --endpoints=" + text.ShellQuote(e.URL)
	}
	return command
}

// readEtcdConfigFile returns the settings in etcd's own configuration file. There are none if it cannot be read.
func (f Files) readEtcdConfigFile(file string) map[string]string {
	var config struct {
		Settings map[string]any    `yaml:",inline"`
		Client   map[string]string `yaml:"client-transport-security"`
	}
	content, _ := f.Read(file) // k0s: a directory
	_ = decodeSettings(content, &config)
	settings := make(map[string]string)
	for _, name := range etcdSettings {
		if value, ok := config.Settings[name].(string); ok {
			settings[name] = value
		} else if value := config.Client[name]; value != "" {
			settings[name] = value
		}
	}
	return settings
}
