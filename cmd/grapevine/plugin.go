package main

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/grapevine-mesh/grapevine/agent/screen"
)

// kubectl runs programs of these names for kubectl grapevine, and for its completion.
const (
	pluginName    = "kubectl-grapevine"
	completerName = "kubectl_complete-grapevine"
)

// isPlugin reports whether the user has typed kubectl grapevine.
func isPlugin() bool { return programName() == pluginName || programName() == completerName }

// isOutsideOfCluster reports whether this is no node, so that no agent is expected here.
func isOutsideOfCluster() bool { return isPlugin() || runtime.GOOS != "linux" }

// programName is in lower case, because Windows ignores the case of file names.
func programName() string {
	if len(os.Args) == 0 {
		return ""
	}
	return strings.TrimSuffix(strings.ToLower(filepath.Base(os.Args[0])), ".exe")
}

// setUpPlugin makes the help say kubectl grapevine. It hides what is for nodes, and the scripts for completion,
// because kubectl has its own.
func setUpPlugin(root *cobra.Command) {
	root.Annotations = map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl grapevine"}
	root.CompletionOptions.HiddenDefaultCmd = true
	to := screen.Screen{Plugin: true}
	for _, cmd := range commandsBelow(root) {
		cmd.Long = to.Hints(cmd.Long)
		cmd.Example = to.Hints(cmd.Example)
		cmd.Flags().VisitAll(func(f *pflag.Flag) { f.Usage = to.Hints(f.Usage) })
		cmd.Hidden = slices.Contains(nodeCommandNames, cmd.Name())
	}
}
