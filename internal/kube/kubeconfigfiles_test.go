package kube

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/base/limited"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles/nodefilestest"
)

func TestLimitsOfKubeconfig(t *testing.T) {
	files := nodefiles.Files{Root: t.TempDir()}
	read := func(content string) (*credentials, error) {
		if err := errors.Join(os.WriteFile(files.Path("/config"), []byte(content), 0o600), os.WriteFile(files.Path("/token"), []byte("t"), 0o600)); err != nil {
			t.Fatal(err)
		}
		return source{files: files, kubeconfigs: []string{"/config"}}.read()
	}
	var large strings.Builder
	large.WriteString("current-context: c\ncontexts: [{name: c, context: {cluster: c999, user: u}}]\nusers: [{name: u, user: {tokenFile: token}}]\nclusters:\n")
	for i := range 1000 {
		fmt.Fprintf(&large, "- name: c%d\n  cluster:\n    server: https://c%[1]d\n    certificate-authority-data: %s\n", i, strings.Repeat("AAAA", 400))
	}
	if found, err := read(large.String()); err != nil || found.config.Host != "https://c999" || found.config.BearerToken != "t" {
		t.Errorf("many clusters: %v", err)
	}
	if _, err := read("a: [" + strings.Repeat("1,", 500_000) + "]"); !errors.Is(err, limited.ErrTooComplex) {
		t.Errorf("a list of numbers: %v", err)
	}
	nodefilestest.Hang(t, files, "/token")
	if _, err := read(large.String()); fmt.Sprint(err) != "/token does not respond" {
		t.Errorf("a token that hangs: %v", err)
	}
}
