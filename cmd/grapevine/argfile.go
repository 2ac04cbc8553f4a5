package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/limited"
	"github.com/grapevine-mesh/grapevine/internal/base/plaintext"
)

// maxArgFiles also ends the expansion of a file that names itself.
const maxArgFiles = 16

// expandArgFiles replaces each @FILE before "--" by the arguments in that file, which may name further files.
func expandArgFiles(args []string) ([]string, error) {
	for files := 0; ; files++ {
		i := slices.IndexFunc(args, func(arg string) bool { return arg == "--" || strings.HasPrefix(arg, "@") })
		if i < 0 || args[i] == "--" {
			return args, nil
		}
		if files == maxArgFiles {
			return nil, fmt.Errorf("%s: the limit is %d files with arguments; check whether one names itself", args[i], maxArgFiles)
		}
		content, err := plaintext.ReadFile(args[i][1:], limited.SettingsFile)
		if err != nil {
			return nil, fmt.Errorf("reading the arguments in %s: %w", args[i], err)
		}
		args = slices.Concat(args[:i], parseArgFile(string(content)), args[i+1:])
	}
}

// flagWithSpace matches the beginning of "--flag value".
var flagWithSpace = lazy.MustCompile(`^(--?[\w.-]+)[\s\p{Zs}]+`)

// parseArgFile reads one argument, or one flag with its value, from each line. Lines that begin with # are comments.
func parseArgFile(content string) (args []string) {
	for line := range strings.Lines(content) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			args = append(args, flagWithSpace.ReplaceAllString(line, "$1="))
		}
	}
	return args
}
