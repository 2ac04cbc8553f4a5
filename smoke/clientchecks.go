package smoke

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/network/echo"
)

func (t *Task) prober() echo.Prober { return echo.Prober{Node: t.Node, Keys: t.keys} }

// checkTCP connects to the peer at each of its addresses.
func (t *Task) checkTCP(ctx context.Context) error {
	for _, ip := range t.Peer.Addrs {
		addr := netip.AddrPortFrom(ip, echoPort)
		node, err := t.prober().Get(ctx, addr)
		if err != nil {
			return fmt.Errorf("the pod at %v does not answer over TCP: %s", addr, describeError(err))
		}
		if node != t.Peer.Node {
			return fmt.Errorf("a pod on %s answers at %v, not the one on %s", node, addr, t.Peer.Node)
		}
	}
	return nil
}

// checkUDP sends packets to each address of the peer.
func (t *Task) checkUDP(ctx context.Context) error {
	for _, ip := range t.Peer.Addrs {
		if err := t.sendPackets(ctx, netip.AddrPortFrom(ip, echoPort), "the pod at"); err != nil {
			return err
		}
	}
	return nil
}

// sendPackets expects an answer to each of ten packets. Its errors begin with receiver.
func (t *Task) sendPackets(ctx context.Context, addr netip.AddrPort, receiver string) error {
	const count = 10
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout/2)
	defer cancel()
	burst, err := t.prober().Burst(ctx, addr, count, 2*time.Millisecond)
	switch {
	case err != nil:
		return fmt.Errorf("%s %v does not answer over UDP: %s", receiver, addr, describeError(err))
	case burst.Refused():
		return fmt.Errorf("%s %v does not answer over UDP: connection refused", receiver, addr)
	case len(burst.Answers) == 0:
		return fmt.Errorf("%s %v does not answer over UDP: no answer to %d packets", receiver, addr, burst.Sent)
	case len(burst.Answers) < count:
		return partialFailure{fmt.Errorf("%s %v answered only %d of %d packets over UDP", receiver, addr, len(burst.Answers), burst.Sent)}
	}
	return nil
}

// checkService expects answers of any server behind the service, over TCP and UDP.
func (t *Task) checkService(ctx context.Context) error {
	if _, err := t.prober().Get(ctx, t.Service); err != nil {
		return fmt.Errorf("the service at its cluster address %v does not answer over TCP: %s", t.Service, describeError(err))
	}
	return t.sendPackets(ctx, t.Service, "the service at its cluster address")
}

// checkDNS expects that the name of the service resolves to its cluster address.
func (t *Task) checkDNS(ctx context.Context) error {
	resolver := net.Resolver{PreferGo: true}
	addrs, err := resolver.LookupNetIP(ctx, "ip", t.Name)
	if err != nil {
		reason := describeError(err)
		if dnsErr, ok := errors.AsType[*net.DNSError](err); ok && dnsErr.IsNotFound {
			reason = "the name does not exist"
			if _, err := resolver.LookupNetIP(ctx, "ip", "kubernetes.default.svc"); err == nil {
				reason += ", but kubernetes.default.svc does: the DNS server gets no updates from the API server"
			}
		}
		return fmt.Errorf("the name %s cannot be resolved by %s: %s", t.Name, describeNameServers(), reason)
	}
	if !slices.ContainsFunc(addrs, func(a netip.Addr) bool { return a.Unmap() == t.Service.Addr() }) {
		return fmt.Errorf("the name %s has the wrong address: %v by %s, not %v", t.Name, addrs, describeNameServers(), t.Service.Addr())
	}
	return nil
}

// describeNameServers lists the name servers of the pod.
func describeNameServers() string {
	content, _ := os.ReadFile("/etc/resolv.conf")
	var servers []string
	for line := range strings.Lines(string(content)) {
		fields := strings.Fields(line)
		if len(fields) > 1 && fields[0] == "nameserver" {
			servers = append(servers, fields[1])
		}
	}
	if len(servers) == 0 {
		return "the pod, which has no name server"
	}
	return strings.Join(servers, ", ")
}

// checkAPIServer expects any response of the API server, at the address that Kubernetes gives to
// each pod, and with a certificate of the authority that it gives to each namespace. The pod needs
// no permissions for that.
func (t *Task) checkAPIServer(ctx context.Context) error {
	addr := net.JoinHostPort(os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT"))
	tlsConfig := &tls.Config{MinVersion: tls.VersionTLS12}
	rootCA, rootCAErr := os.ReadFile(filepath.Join(rootCADir, "ca.crt"))
	if rootCAErr == nil {
		tlsConfig.RootCAs = x509.NewCertPool()
		tlsConfig.RootCAs.AppendCertsFromPEM(rootCA)
	} else {
		tlsConfig.InsecureSkipVerify = true // nothing secret is sent, and it is reported below
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+addr+"/version", nil)
	if err != nil {
		return err
	}
	client := http.Client{Transport: &http.Transport{TLSClientConfig: tlsConfig, DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return fmt.Errorf("the API server does not answer at its cluster address %s: %s", addr, describeError(err))
	}
	_ = response.Body.Close()
	if rootCAErr != nil {
		return partialFailure{fmt.Errorf("the API server at %s cannot be verified: the controller manager has not created the ConfigMap kube-root-ca.crt", addr)}
	}
	return nil
}

// checkPolicy expects that the guarded server does not answer and the other one does. It connects to
// all addresses at the same time, and waits for the whole time of an attempt.
func (t *Task) checkPolicy(ctx context.Context) error {
	addrs := slices.Concat(t.Guarded.Addrs, t.Peer.Addrs)
	errs := check.Map(addrs, func(addr netip.Addr) error {
		_, err := t.prober().Get(ctx, netip.AddrPortFrom(addr, echoPort))
		return err
	})
	for i, err := range errs {
		isGuarded := i < len(t.Guarded.Addrs)
		if isGuarded && err == nil {
			return fmt.Errorf("a NetworkPolicy is not enforced: the pod at %v on %s answers", addrs[i], t.Guarded.Node)
		}
		if !isGuarded && err != nil {
			return fmt.Errorf("the pod at %v on %s does not answer, although no NetworkPolicy protects it: %s", addrs[i], t.Peer.Node, describeError(err))
		}
	}
	return nil
}

// checkVolume expects to read from the volume what it has written.
func (t *Task) checkVolume(context.Context) error {
	path := filepath.Join(t.Dir, "grapevine-smoke-"+t.Run)
	defer func() { _ = os.Remove(path) }()
	if err := writeSynced(path, t.Key); err != nil {
		return fmt.Errorf("writing to the volume failed: %s", describeError(err))
	}
	content, err := os.ReadFile(path)
	if err == nil && string(content) != t.Key {
		err = errors.New("it has other content than was written to it")
	}
	if err != nil {
		return fmt.Errorf("reading from the volume failed: %s", describeError(err))
	}
	return nil
}

// writeSynced writes a file, and returns when the disk has it.
func writeSynced(path, content string) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(content)
	return errors.Join(err, f.Sync(), f.Close())
}
