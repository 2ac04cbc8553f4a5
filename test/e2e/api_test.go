package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/test/real"
)

var update = flag.Bool("update", false, "write the examples to which docs/api.md links")

// exampleConfig has a check that always fails.
const exampleConfig = `
checks:
  custom:
    checks:
      - name: backup
        interval: 2s
        script: {path: /bin/sh, args: [-c, "echo 'no backup since Monday'; exit 2"]}
`

// TestAPI compares the examples of docs/api.md with the answers of an agent, and requests everything else
// that version 0.1.0 served.
func TestAPI(t *testing.T) {
	t.Parallel()
	asked := real.NeedAgent(t, real.AgentOptions{
		Name:      "node-1",
		Checks:    []string{"mesh"},
		ExtraArgs: []string{"--path.rootfs=" + newControlPlaneFiles(t)},
	})
	failing := real.NeedAgent(t, real.AgentOptions{
		Name:      "node-2",
		Join:      []string{asked.Gossip},
		Checks:    []string{"custom"},
		Config:    exampleConfig,
		Address:   "127.0.0.2",
		ExtraArgs: []string{"--mesh.insecure", "--path.rootfs=" + newControlPlaneFiles(t)},
	})
	poll.Until(t, "the history has a cause", func(ctx context.Context) error {
		events, err := requestJSON[[]history.Event](ctx, asked.URL+"/api/v1/history")
		if err == nil && len(events) < 3 { // the first is the time before the start
			return fmt.Errorf("it has %+v", events)
		}
		return err
	})
	status, err := requestJSON[diagnosis.Status](t.Context(), asked.URL+"/api/v1/status")
	if err != nil {
		t.Fatal(err)
	}
	// What differs in each run is replaced by what users have.
	typical := strings.NewReplacer(
		strings.TrimPrefix(asked.URL, "http://"), "10.0.0.1:9797",
		strings.TrimPrefix(failing.URL, "http://"), "10.0.0.2:9797",
		"127.0.0.", "10.0.0.",
		status.Version, "VERSION",
	)
	for path, example := range map[string]string{"/api/v1/status": "status.json", "/api/v1/history": "history.json", "/sd": "sd.json"} {
		body, err := request(t.Context(), http.MethodGet, asked.URL+path)
		if err != nil {
			t.Error(err)
			continue
		}
		compareExample(t, filepath.Join("../../docs/gen/examples", example), typical.Replace(body))
	}
	for _, path := range []string{"/", "/metrics", "/metrics/local", "/runbooks/etcd", "/page/page.css", "/-/healthy", "/-/ready"} {
		if _, err := request(t.Context(), http.MethodGet, asked.URL+path); err != nil {
			t.Error(err)
		}
	}
	if _, err := request(t.Context(), http.MethodPost, asked.URL+"/-/reload"); err != nil {
		t.Error(err)
	}
}

// newControlPlaneFiles returns a directory with files of a control plane node, as kubeadm writes them. Without
// it, the answers would depend on what is installed and runs on this machine.
func newControlPlaneFiles(t *testing.T) string {
	t.Helper()
	root := t.TempDir()
	kubernetes := filepath.Join(root, "etc/kubernetes")
	if err := errors.Join(
		os.MkdirAll(kubernetes, 0o700),
		os.WriteFile(filepath.Join(kubernetes, "kubelet.conf"), nil, 0o600),
		os.WriteFile(filepath.Join(kubernetes, "admin.conf"), nil, 0o600),
	); err != nil {
		t.Fatal(err)
	}
	return root
}

// compareExample fails the test if a JSON differs from an example in more than times and ages.
func compareExample(t *testing.T, file, answer string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(file, formatExample(answer), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	example, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(withoutTimes(t, string(example)), withoutTimes(t, answer)); diff != "" {
		t.Errorf("%s is outdated: run go test ./test/e2e -run TestAPI -update (-example +answer):\n%s", file, diff)
	}
}

var (
	listOfTexts = regexp.MustCompile(`\[\s*("[^"]*",?\s*)+\]`)
	lineBreak   = regexp.MustCompile(`\s*\n\s*`)
	fraction    = regexp.MustCompile(`(:\d\d|_seconds": \d+)\.\d+`)
)

// formatExample indents a JSON. It leaves out fractions of seconds, and writes each list of texts on one line.
func formatExample(text string) []byte {
	var b bytes.Buffer
	if err := json.Indent(&b, []byte(text), "", "  "); err != nil {
		return []byte(text)
	}
	example := fraction.ReplaceAllString(b.String(), "$1")
	return []byte(listOfTexts.ReplaceAllStringFunc(example, func(list string) string {
		list = lineBreak.ReplaceAllString(list, " ")
		return strings.NewReplacer("[ ", "[", " ]", "]").Replace(list)
	}))
}

var (
	timeValue = regexp.MustCompile(`"\d{4}-\d\d-\d\dT[^"]*"`)
	ageValue  = regexp.MustCompile(`("age_seconds":\s*)[0-9.e-]+`)
)

// withoutTimes parses a JSON in which all times and ages are the same.
func withoutTimes(t *testing.T, text string) any {
	t.Helper()
	text = timeValue.ReplaceAllString(text, `"TIME"`)
	text = ageValue.ReplaceAllString(text, "${1}1")
	var v any
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	return v
}
