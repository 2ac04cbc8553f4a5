package nodefiles

import (
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
)

// etcdURLs returns where this node reaches a member and its metrics.
func (f Files) etcdURLs(s *etcdStart, hasCA bool) (client, metrics string) {
	defaultURL := "http://127.0.0.1:2379"
	if hasCA {
		defaultURL = "https://127.0.0.1:2379"
	}
	listen := cmp.Or(s.values["listen-client-urls"], defaultURL)
	client = localURL(listen)
	listensOnAll := !slices.Contains(strings.Split(listen, ","), client)
	if advertised := localURL(s.values["advertise-client-urls"]); advertised != "" && listensOnAll {
		// Its certificate need not have the loopback address, and the node need not resolve the advertised name.
		_, notAddress := netip.ParseAddrPort(hostOf(advertised))
		acceptsLoopback := strings.HasPrefix(client, "http://") || f.isValidOnLoopback(s.onNode(s.values["cert-file"]))
		if notAddress == nil || !acceptsLoopback {
			client = advertised
		}
	}
	// With a URL for HTTP, the one for clients accepts only gRPC.
	metrics = localURL(cmp.Or(s.values["listen-metrics-urls"], s.values["listen-client-http-urls"]))
	return client, cmp.Or(metrics, client)
}

func (f Files) isValidOnLoopback(certificateFile string) bool {
	content, _ := f.Read(certificateFile)
	block, _ := pem.Decode(content)
	if block == nil {
		return false
	}
	certificate, err := x509.ParseCertificate(block.Bytes)
	return err == nil && certificate.VerifyHostname("127.0.0.1") == nil
}

// localURL returns the URL of a list that this node can use, preferably one of the loopback
// interface.
func localURL(list string) string {
	urls := strings.Split(list, ",")
	for i, candidate := range urls {
		u, err := url.Parse(candidate)
		if err != nil {
			continue
		}
		if hostaddr.IsLoopback(u.Host) {
			return candidate
		}
		if net.ParseIP(u.Hostname()).IsUnspecified() { // also with [::] it listens on 127.0.0.1
			urls[i] = u.Scheme + "://127.0.0.1:" + u.Port()
		}
	}
	return urls[0]
}

// hostOf returns host:port of a URL; empty if it is invalid.
func hostOf(rawURL string) string {
	u, err := url.Parse(rawURL)
	if err != nil {
		return ""
	}
	return u.Host
}

func portOf(hostPort string) string {
	_, port, _ := net.SplitHostPort(hostPort)
	return port
}

func addressOf(hostPort string) netip.Addr {
	parsed, _ := netip.ParseAddrPort(hostPort)
	return parsed.Addr()
}

// areOneSocket reports whether two programs cannot listen on these addresses at the same time.
func areOneSocket(a, b string) bool {
	a = strings.Replace(a, "localhost:", "127.0.0.1:", 1)
	b = strings.Replace(b, "localhost:", "127.0.0.1:", 1)
	overlap := a == b || addressOf(a).IsUnspecified() || addressOf(b).IsUnspecified()
	return overlap && areSetAndEqual(portOf(a), portOf(b))
}

// AreOnLoopback reports whether there are URLs, and no other node can use one of them.
func AreOnLoopback(urls []string) bool {
	return len(urls) > 0 && !slices.ContainsFunc(urls, func(u string) bool { return !hostaddr.IsLoopback(hostOf(u)) })
}
