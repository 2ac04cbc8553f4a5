package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/agent/web"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/need"
)

func TestNamesOfThePlugin(t *testing.T) {
	before := os.Args
	t.Cleanup(func() { os.Args = before })
	for name, want := range map[string]bool{
		"/usr/local/bin/kubectl-grapevine": true,
		"Kubectl-Grapevine.EXE":            true,
		"kubectl_complete-grapevine.exe":   true,
		"/opt/kubectl-grapevine/grapevine": false,
		"grapevine-1.0.0-darwin-arm64":     false,
	} {
		os.Args = []string{name}
		if got := isPlugin(); got != want {
			t.Errorf("%s is a plugin: %v, want %v", name, got, want)
		}
	}
}

// Other systems answer to the same commands as Linux.
func TestNodeCommandNames(t *testing.T) {
	var names []string
	for _, cmd := range nodeCommands() {
		names = append(names, cmd.Name())
	}
	if !slices.Equal(names, nodeCommandNames) {
		t.Errorf("Linux has the commands %q, and nodeCommandNames is %q", names, nodeCommandNames)
	}
}

// installPlugin returns a function that runs the real kubectl, which finds the plugin in its path.
func installPlugin(t *testing.T, apiServer string) func(args ...string) (code int, stdout, stderr string) {
	t.Helper()
	need.Cluster(t)
	kubectl := need.Program(t, "kubectl")
	dir := t.TempDir()
	for _, name := range []string{pluginName, completerName} {
		if err := os.Symlink(need.Program(t, "grapevine"), filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	config := strings.TrimPrefix(kubeconfig(t, apiServer), "--kubeconfig=")
	return func(args ...string) (int, string, string) {
		var stdout, stderr strings.Builder
		cmd := exec.CommandContext(t.Context(), kubectl, args...)
		cmd.Env = []string{"PATH=" + dir, "HOME=" + dir, "KUBECONFIG=" + config}
		cmd.Stdout = &stdout
		cmd.Stderr = &stderr
		if err := cmd.Run(); err != nil && !errors.As(err, new(*exec.ExitError)) {
			t.Fatal(err)
		}
		return cmd.ProcessState.ExitCode(), stdout.String(), stderr.String()
	}
}

func TestKubectlPlugin(t *testing.T) {
	apiServer := reserveClosedPort(t)
	kubectl := installPlugin(t, apiServer)
	agent := "--url=" + startFakeAgent(t, web.StatusPath, incidentStatus(health.Critical))

	t.Run("only the suggested commands differ", func(t *testing.T) {
		for _, args := range [][]string{
			{},
			{"stauts"},
			{"status", agent},
			{"status", "n3", agent},
			{"runbook"},
			{"runbook", "nothing"},
			{"silence", "--help"},
		} {
			wantCode, stdout, stderr := runProgram(t, args...)
			want := regexp.MustCompile(`(?m)(^  |[:;] |see )grapevine `).ReplaceAllString(stdout+stderr, "${1}kubectl grapevine ")
			code, stdout, stderr := kubectl(append([]string{"grapevine"}, args...)...)
			got := stdout + stderr
			want = regexp.MustCompile(`\(default\s+http://\S+`).ReplaceAllString(want, "")
			hasSameWords := slices.Equal(strings.Fields(got), strings.Fields(want)) // longer lines break elsewhere
			if code != wantCode || !hasSameWords || !strings.Contains(got, "kubectl grapevine ") {
				t.Errorf("%q: exit code %d and\n%s\nwant %d and\n%s", args, code, got, wantCode, want)
			}
		}
	})
	t.Run("it uses the kubeconfig without a flag", func(t *testing.T) {
		code, stdout, stderr := kubectl("grapevine", "status")
		want := "UNKNOWN  the API server at " + strings.TrimPrefix(apiServer, "http://") + " cannot be queried: connection refused\n"
		if code != int(health.Unknown) || stdout+stderr != want {
			t.Errorf("exit code %d and %q, want 3 and %q", code, stdout+stderr, want)
		}
	})
	t.Run("the help has no commands for nodes", func(t *testing.T) {
		_, help, _ := kubectl("grapevine", "--help")
		if !strings.Contains(help, "\n  status ") || strings.Contains(help, "\n  agent ") || strings.Contains(help, "\n  completion ") {
			t.Error(help)
		}
	})
	t.Run("completion", func(t *testing.T) {
		_, got, _ := kubectl("__complete", "grapevine", "status", agent, "")
		if want := "n1\tok\nn2\tcritical\n:4\n"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
