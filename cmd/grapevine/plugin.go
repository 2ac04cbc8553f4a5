package main

import (
	"os"
	"path/filepath"
	"strings"
)

// kubectl runs programs of these names for kubectl grapevine, and for its completion.
const (
	pluginName    = "kubectl-grapevine"
	completerName = "kubectl_complete-grapevine"
)

// isPlugin reports whether the user has typed kubectl grapevine.
func isPlugin() bool { return programName() == pluginName || programName() == completerName }

// programName is in lower case, because Windows ignores the case of file names.
func programName() string {
	if len(os.Args) == 0 {
		return ""
	}
	return strings.TrimSuffix(strings.ToLower(filepath.Base(os.Args[0])), ".exe")
}
