package nodefiles

import (
	"path/filepath"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/distro"
)

// readArguments returns the flags in the file that a layout has for a program, or nil if there is none.
func (f Files) readArguments(l *distro.Layout, program string) map[string]string {
	if l.Arguments == "" {
		return nil
	}
	content, err := f.Read(filepath.Join(l.Arguments, program))
	if err != nil {
		return nil
	}
	var args []string
	for line := range strings.Lines(string(content)) {
		if !strings.HasPrefix(strings.TrimSpace(line), "#") {
			args = append(args, splitWords(line)...)
		}
	}
	return Flags(expandVariables(args, l.Variables))
}
