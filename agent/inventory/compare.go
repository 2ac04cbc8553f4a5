package inventory

import (
	"maps"
	"net"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

// maxFacts is by how many values a node is compared.
const maxFacts = 150

// setup returns the facts by which nodes are compared, and the number of changes.
func (s *state) setup(found items) (facts health.Facts) {
	values := map[string]string{}
	var others health.Facts
	for _, subject := range slices.Sorted(maps.Keys(s.Items)) { // drop-in files override earlier ones
		it := s.Items[subject]
		key := change.ParseKey(subject)
		_, isFound := found[subject]
		hasPodLeft := key.Kind == change.Image && !isFound
		if hasPodLeft || key == change.HostName || it.IsProgram {
			continue
		}
		values[subject] = it.Value
		if it.Checksum != "" {
			values[subject] = "checksum " + it.Checksum
		}
		if it.Common != "" {
			others = append(others, health.Fact{Name: health.Content, Subject: strings.ToValidUTF8(subject, "?"), Value: "checksum " + it.Common})
		}
		if program := programOf(key); program != "" {
			for name, setting := range it.Settings {
				values[change.Subject(change.Setting, program+" "+name)] = setting.Value
			}
		}
	}
	for subject, value := range values {
		if value != "" {
			facts = append(facts, health.Fact{Name: health.Setup, Subject: strings.ToValidUTF8(subject, "?"), Value: value})
		}
	}
	facts = facts.Sorted()
	if len(facts) > maxFacts {
		others = append(others, health.LeftOut("settings to compare between nodes", maxFacts))
	}
	return slices.Concat(facts[max(0, len(facts)-maxFacts):], others, s.countFact()) // versions sort last, and images first
}

// programOf returns the program that a file configures; empty if its settings are not compared.
func programOf(file change.Key) string {
	switch file.Kind {
	case change.KubeletFile:
		return "kubelet"
	case change.RuntimeFile:
		return "runtime"
	case change.Manifest, change.ProgramFile:
		return strings.TrimSuffix(path.Base(file.Name), ".yaml")
	}
	return ""
}

// ownNames returns the names and addresses of this node.
func ownNames(files nodefiles.Files) []string {
	host := readSysctl(files, "kernel.hostname")
	short, _, _ := strings.Cut(host, ".")
	names := []string{host, strings.ToLower(host), short, strings.ToLower(short), files.Kubelet().Node}
	addresses, _ := net.InterfaceAddrs() // without them, files differ by their addresses
	for _, address := range addresses {
		if prefix, err := netip.ParsePrefix(address.String()); err == nil && prefix.Addr().IsGlobalUnicast() {
			names = append(names, prefix.Addr().String())
		}
	}
	return names
}

// ownSetting matches the settings that have another value on each node.
var ownSetting = lazy.MustCompile(`(?i)(provider-?id|pod-?cidr|node-ip|hostname-override)(?:=|"?: *)"?[^\s"']+`)

// commonChecksum is like checksum, but the same on nodes whose files differ only in comments, spacing, and what is their own.
// Agents of all later versions must get the same value.
func commonChecksum(name, content string, own []string) string {
	content = ownSetting.ReplaceAllString(withoutSpacing(name, withoutComments(name, content)), "$1")
	for _, word := range slices.Backward(sortedSet(own)) { // a name comes before its beginning
		if word != "" && strings.Contains(content, word) {
			content = regexp.MustCompile(`\b`+regexp.QuoteMeta(word)+`\b`).ReplaceAllLiteralString(content, "NODE")
		}
	}
	return checksum(content)
}
