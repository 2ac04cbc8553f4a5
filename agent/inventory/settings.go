package inventory

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/grapevine-mesh/grapevine/internal/base/limited"
	"github.com/grapevine-mesh/grapevine/internal/base/mask"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

// maxSettings is how many settings of a file are told apart. Of a larger file, only a change as such is known.
const maxSettings = 300

// maxText is the same limit in bytes, for files that are neither YAML nor JSON.
const maxText = 128 << 10

// harmless are the flags and settings whose values are shown and compared between nodes.
var harmless = []string{
	"image", "sandbox_image", "sandbox", "snapshotter", "default_runtime_name", "SystemdCgroup", "cgroup_manager",
	"cgroupDriver", "clusterDNS", "clusterDomain", "maxPods", "podPidsLimit", "failSwapOn", "resolvConf", "staticPodPath",
	"containerRuntimeEndpoint", "mtu", "cniVersion",
	"--cgroup-driver", "--cluster-dns", "--max-pods", "--root-dir", "--container-runtime-endpoint", "--feature-gates",
	"--authorization-mode", "--enable-admission-plugins", "--disable-admission-plugins", "--secure-port", "--leader-elect",
	"--service-cluster-ip-range", "--cluster-cidr", "--max-requests-inflight", "--max-mutating-requests-inflight",
	"--quota-backend-bytes", "--heartbeat-interval", "--election-timeout", "--data-dir",
}

var (
	settingName = regexp.MustCompile(`^(--)?[A-Za-z][\w./-]{0,100}$`)
	plainValue  = regexp.MustCompile(`^[\w./:,=+@-]{1,150}$`)
	assignment  = regexp.MustCompile(`(?m)^\s*([A-Za-z_]{1,50})\s*=\s*([^=\s].*)$`)
)

// parsed collects the values of a file by name. They may be secret.
type parsed map[string][]string

// parseSettings returns the flags and settings of a file. Names that are not plain words are left out.
// The error wraps limited.ErrTooComplex if there are too many.
func parseSettings(key change.Key, content string) (settings map[string]setting, _ error) {
	values := parsed{}
	isDropIn := key.Kind == change.KubeletFile && strings.Contains(content, "KubeletConfiguration")
	hasExtension := slices.Contains([]string{".yaml", ".yml", ".json"}, path.Ext(key.Name))
	if isDropIn || hasExtension || key.Kind == change.Manifest || key.Kind == change.NetworkFile {
		var document yaml.Node
		withoutTabs := []byte(strings.ReplaceAll(content, "\t", " ")) // JSON may have tabs
		if _, err := limited.SettingsValues.Decode(withoutTabs, &document); err != nil {
			return nil, err
		}
		values.addTree("", &document)
	} else if len(content) > maxText {
		return nil, limited.ErrTooComplex
	} else {
		values.addText(content)
	}
	if len(values) > maxSettings {
		return nil, limited.ErrTooComplex
	}
	settings = map[string]setting{}
	for name, all := range values {
		if settingName.MatchString(name) && mask.IsPlainName(name) {
			settings[name] = newSetting(name, strings.Join(all, ","))
		}
	}
	return settings, nil
}

func newSetting(name, value string) setting {
	s := setting{Noun: "setting", Digest: digest(value)}
	if strings.HasPrefix(name, "--") {
		s.Noun = "flag"
	}
	lastPart := name[strings.LastIndex(name, ".")+1:]
	if slices.Contains(harmless, lastPart) && plainValue.MatchString(value) {
		s.Value = mask.Secrets(value)
	}
	return s
}

// addTree adds YAML or JSON. The elements of a list share one name.
func (p parsed) addTree(name string, node *yaml.Node) {
	const maxName = 200 // limits the depth
	name = strings.TrimPrefix(strings.TrimPrefix(name, "."), "spec.containers.")
	switch {
	case len(name) > maxName:
	case node.Kind == yaml.ScalarNode:
		p[name] = append(p[name], node.Value)
	case node.Kind == yaml.MappingNode:
		for pair := range slices.Chunk(node.Content, 2) {
			p.addTree(fmt.Sprintf("%s.%s", name, pair[0].Value), pair[1])
		}
	case name == "command" || name == "args":
		p.addArguments(node.Content)
	default:
		for _, child := range node.Content {
			p.addTree(name, child)
		}
	}
}

func (p parsed) addArguments(list []*yaml.Node) {
	var args []string
	for _, arg := range list {
		mayHaveValueAttached := strings.HasPrefix(arg.Value, "-") && !strings.HasPrefix(arg.Value, "--") // as in -pPASSWORD
		if !mayHaveValueAttached {
			args = append(args, arg.Value)
		}
	}
	p.addFlags(nodefiles.Flags(args))
}

// addText adds a unit, an environment file or TOML.
func (p parsed) addText(content string) {
	p.addFlags(nodefiles.FlagsInText(content))
	for _, match := range assignment.FindAllStringSubmatch(content, -1) {
		if !strings.Contains(match[2], "--") {
			p[match[1]] = append(p[match[1]], strings.Trim(match[2], `"' `))
		}
	}
}

func (p parsed) addFlags(flags map[string]string) {
	for name, value := range flags {
		p["--"+name] = append(p["--"+name], value)
	}
}
