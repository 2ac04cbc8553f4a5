package nodefiles

import (
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/distro"
)

// KubeletFiles returns patterns of all files that configure the kubelet.
func (f Files) KubeletFiles() []string {
	return append(f.kubeletConfigs(f.kubeletFlags(), f.Layouts), distro.KubeletFlagFiles...)
}

// FlagsInText is like Flags for a unit, an environment file or a list of arguments.
func FlagsInText(content string) map[string]string {
	unquote := strings.NewReplacer(`="--`, " --", `='--`, " --", "=--", " --", `"`, "", "'", "")
	flags := map[string]string{}
	for line := range strings.Lines(joinLines(content)) {
		if strings.HasPrefix(strings.TrimSpace(line), "#") {
			continue
		}
		for name, value := range Flags(strings.Fields(unquote.Replace(line))) {
			if strings.Contains(line, "--"+name) {
				flags[name] = value
			}
		}
	}
	return flags
}
