package nodefiles

import (
	"cmp"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/addon"
)

// maxVirtualAddresses limits those that are taken from the configuration of keepalived.
const maxVirtualAddresses = 32

// KeepalivedAddresses returns the virtual addresses in the configuration of keepalived, whether it runs or not.
func (f Files) KeepalivedAddresses() (addresses []netip.Addr) {
	for _, file := range f.Glob("/etc/keepalived/keepalived.conf", "/etc/keepalived/conf.d/*.conf") {
		content, _ := f.Read(file) // without it, no address is known
		addresses = append(addresses, parseKeepalived(string(content))...)
	}
	return addresses[:min(len(addresses), maxVirtualAddresses)]
}

// parseKeepalived reads the blocks virtual_ipaddress and virtual_ipaddress_excluded. Each of their lines begins with an address.
func parseKeepalived(content string) (addresses []netip.Addr) {
	content = regexp.MustCompile(`[#!].*`).ReplaceAllString(content, "")
	for _, block := range regexp.MustCompile(`\bvirtual_ipaddress\w*\s*\{([^}]*)`).FindAllStringSubmatch(content, -1) {
		for line := range strings.Lines(block[1]) {
			words := strings.Fields(strings.ReplaceAll(line, "/", " "))
			if len(words) == 0 {
				continue
			}
			if address, err := netip.ParseAddr(words[0]); err == nil {
				addresses = append(addresses, address)
			}
		}
	}
	return addresses
}

// VirtualAddresses returns the addresses for which keepalived or kube-vip runs on this node, as their holder or as a
// standby. The value is true if the program says that the address is that of the API.
func (f Files) VirtualAddresses() map[string]bool {
	configured := f.KeepalivedAddresses()
	hasKubeVIP := slices.ContainsFunc(f.LoggedPods(), func(p LoggedPod) bool { return p.Program == addon.KubeVIP })
	if len(configured) == 0 && !hasKubeVIP {
		return nil
	}
	found := map[string]bool{}
	running := f.HostNetworkProcesses("keepalived", "kube-vip")
	if running["keepalived"] != "" {
		for _, address := range configured {
			found[address.String()] = false
		}
	}
	if process := running["kube-vip"]; process != "" {
		variables := parseVariables(readStrings(filepath.Join(process, "environ")))
		address, err := netip.ParseAddr(cmp.Or(variables["address"], variables["vip_address"]))
		if err == nil && variables["cp_enable"] == "true" {
			found[address.String()] = true
		}
	}
	return found
}
