package dns

import (
	"net/netip"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/grapevine-mesh/grapevine/collectors/check"
)

// settings is the block "dns". Servers are given as address:port: a name would need DNS.
type settings struct {
	check.Timing `yaml:",inline"`

	Resolvers     []netip.AddrPort `yaml:"resolvers"`      // of this node; empty: those in /etc/resolv.conf and in the file that the kubelet gives to pods
	ClusterDNS    []netip.AddrPort `yaml:"cluster_dns"`    // empty: those that the kubelet gives to pods, else the Service
	ClusterDomain string           `yaml:"cluster_domain"` // empty: that of the kubelet, else cluster.local
	Kubeconfig    string           `yaml:"kubeconfig"`     // to list the pods of cluster DNS; empty: looked for where kubectl and distributions keep them

	// OutsideName is queried from every server; empty: not queried. If it does not resolve, this is a
	// warning. The default, example.com, is a warning only if another server resolves it: in an
	// air-gapped cluster none does.
	OutsideName string `yaml:"outside_name"`

	QueryTimeout time.Duration `yaml:"query_timeout"` // after 5 s programs try the next server (resolv.conf(5))
	Thresholds   thresholds    `yaml:"thresholds"`

	port uint16 // of servers that are known by their IP address alone
}

type thresholds struct {
	// Latency of answers from the server's own memory. With 0.5 s a lookup that tries four search
	// domains takes 2 s. 4 s is the limit of CoreDNS' own alert CoreDNSLatencyHigh.
	Latency check.Latency `yaml:"latency"`
	// OutsideLatency includes the servers behind this one: the limit of CoreDNSForwardLatencyHigh.
	OutsideLatency check.Latency `yaml:"outside_latency"`
}

// defaultOutsideName stands for all names outside the cluster.
const defaultOutsideName = "example.com"

func defaultSettings() check.Settings {
	return &settings{
		Timing:       check.Every(15*time.Second, 12*time.Second),
		OutsideName:  defaultOutsideName,
		QueryTimeout: 5 * time.Second,
		Thresholds: thresholds{
			Latency:        check.Latency{Warning: 500 * time.Millisecond, Critical: 4 * time.Second},
			OutsideLatency: check.Latency{Warning: 4 * time.Second},
		},
		port: 53,
	}
}

// Validate checks names, and what involves more than one value.
func (s *settings) Validate() error {
	if !isDomainName(s.ClusterDomain) {
		return check.Invalid("cluster_domain", "%q is not a domain name", s.ClusterDomain)
	}
	if !isDomainName(s.OutsideName) {
		return check.Invalid("outside_name", "%q is not a domain name", s.OutsideName)
	}
	if s.QueryTimeout <= 0 || s.QueryTimeout > s.Timeout/2 {
		return check.Invalid("query_timeout", "%v is not above 0 and at most half of the timeout %v", s.QueryTimeout, s.Timeout)
	}
	return nil
}

// isDomainName accepts an empty name, too.
func isDomainName(name string) bool {
	if name == "" {
		return true
	}
	_, ok := dns.IsDomainName(name)
	return ok && !strings.ContainsAny(name, " /:")
}
