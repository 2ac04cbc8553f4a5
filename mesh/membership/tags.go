package membership

import (
	"maps"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"unicode"

	"github.com/hashicorp/serf/serf"

	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// The tags of a member. Together they may take 512 bytes.
const (
	tagTransport   = "x"
	tagWeb         = "web"
	tagVersion     = "version"
	tagEcho        = "echo"
	tagOverlay     = "o"
	tagPods        = "p"
	tagProbe       = "q"
	tagMaintenance = "m"
	tagOperator    = "t." // prefix

	maxOverlay     = 2
	maxPods        = 3
	maxMaintenance = 32 // bytes
)

// Announcement is what a node tells the others about itself while it runs. They
// still know it when the node is down.
type Announcement struct {
	Echo        string       // host:port of the echo responder; "" if there is none
	Overlay     []netip.Addr // addresses in the pod network
	Pods        []netip.Addr // of some pods, to test the connection to them
	Probe       []netip.Addr // of the probe pod
	Maintenance string       // why the node may be in a bad state; "" if it is not expected to
}

// Announce tells the other nodes if something has changed.
func (m *Membership) Announce(a Announcement) error {
	current := m.serf.LocalMember().Tags
	tags := maps.Clone(current)
	setTag(tags, tagEcho, encodeAddress(a.Echo))
	setTag(tags, tagOverlay, encodeIPs(a.Overlay, maxOverlay))
	setTag(tags, tagPods, encodeIPs(a.Pods, max(0, maxPods-len(a.Probe)))) // they share their room
	setTag(tags, tagProbe, encodeIPs(a.Probe, maxOverlay))
	setTag(tags, tagMaintenance, a.Maintenance[:min(len(a.Maintenance), maxMaintenance)])
	if maps.Equal(tags, current) {
		return nil
	}
	return m.serf.SetTags(tags)
}

// encodeTags returns the tags with which a node starts.
func encodeTags(cfg Config, transport, web, echo string) map[string]string {
	tags := map[string]string{}
	setTag(tags, tagVersion, cfg.Version)
	setTag(tags, tagTransport, encodeAddress(transport))
	setTag(tags, tagWeb, encodeAddress(web))
	setTag(tags, tagEcho, encodeAddress(echo))
	for name, value := range cfg.Tags {
		setTag(tags, tagOperator+name, value)
	}
	return tags
}

// setTag leaves out empty tags, because there is little room for them.
func setTag(tags map[string]string, tag, value string) {
	if value == "" {
		delete(tags, tag)
		return
	}
	tags[tag] = value
}

// decodeMember reads the tags that encodeTags and Announce have set on another node. That
// node may send anything.
func decodeMember(s serf.Member) clusterview.Member {
	host := s.Addr.String()
	m := clusterview.Member{
		State:       decodeState(s.Status),
		Gossip:      net.JoinHostPort(host, strconv.Itoa(int(s.Port))),
		Transport:   decodeAddress(s.Tags[tagTransport], host),
		Web:         decodeAddress(s.Tags[tagWeb], host),
		Echo:        decodeAddress(s.Tags[tagEcho], host),
		Overlay:     decodeIPs(s.Tags[tagOverlay], maxOverlay),
		Pods:        decodeIPs(s.Tags[tagPods], maxPods),
		Probe:       decodeIPs(s.Tags[tagProbe], maxOverlay),
		Version:     removeControlCharacters(s.Tags[tagVersion]),
		Maintenance: removeControlCharacters(s.Tags[tagMaintenance]),
	}
	for tag, value := range s.Tags {
		name, ok := strings.CutPrefix(tag, tagOperator)
		if !ok {
			continue
		}
		if m.Tags == nil {
			m.Tags = map[string]string{}
		}
		m.Tags[removeControlCharacters(name)] = removeControlCharacters(value)
	}
	return m
}

// decodeState returns Alive for a member that is leaving until it has left: serf sometimes
// reports a member as leaving that has come back.
func decodeState(status serf.MemberStatus) clusterview.MemberState {
	switch status {
	case serf.StatusFailed:
		return clusterview.Failed
	case serf.StatusLeft:
		return clusterview.Left
	}
	return clusterview.Alive
}

// encodeAddress returns the port of a bound address if that is every address of the host.
// Otherwise it returns the whole address.
func encodeAddress(bound string) string {
	host, port, err := net.SplitHostPort(bound)
	if err == nil && isEveryAddress(host) {
		return port
	}
	return bound
}

// decodeAddress reverses encodeAddress for a member on host.
func decodeAddress(address, host string) string {
	address = removeControlCharacters(address)
	if address == "" || strings.Contains(address, ":") {
		return address
	}
	return net.JoinHostPort(host, address)
}

func encodeIPs(ips []netip.Addr, limit int) string {
	var texts []string
	for _, ip := range ips[:min(len(ips), limit)] {
		texts = append(texts, ip.String())
	}
	return strings.Join(texts, ",")
}

func decodeIPs(list string, limit int) (ips []netip.Addr) {
	for text := range strings.SplitSeq(list, ",") {
		if ip, err := netip.ParseAddr(text); err == nil && len(ips) < limit {
			ips = append(ips, ip)
		}
	}
	return ips
}

// removeControlCharacters removes what could change how a terminal shows a text.
func removeControlCharacters(s string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return -1
		}
		return r
	}, s)
}
