package dashboards

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/try"
)

func TestEachClusterHasOneRow(t *testing.T) {
	t.Parallel()
	promtool := need.Cluster(t, "promtool")
	all := every(t)
	clusters := all[slices.IndexFunc(all, func(d dashboard) bool { return d.file == "clusters.json" })]
	query := chosen(clusters.Panels[0].Targets[0].Expr)

	cases, err := os.ReadFile("testdata/clusters.yaml")
	try.Must(t, err)
	file := filepath.Join(t.TempDir(), "clusters.yaml")
	try.Must(t, os.WriteFile(file, []byte(strings.Replace(string(cases), "expr: QUERY", "expr: "+strconv.Quote(query), 1)), 0o600))
	if out, err := exec.CommandContext(t.Context(), promtool, "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, out)
	}
}
