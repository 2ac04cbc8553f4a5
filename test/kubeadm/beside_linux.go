package kubeadm

import (
	"context"
	"os"
	"path/filepath"

	"github.com/grapevine-mesh/grapevine/test/machine"
	"github.com/grapevine-mesh/grapevine/test/released"
)

// What InstallLatestRelease uses in place of the defaults.
const (
	ReleasedProgram   = "grapevine-" + released.Latest // as the Makefile builds it
	ReleasedNamespace = "released"
	ReleasedWebPort   = 9897
)

// InstallLatestRelease installs the latest release with its own chart, so that it can run beside InstallGrapevine: it has
// other ports, and a namespace, directory and mesh of its own. Options.Programs has to name ReleasedProgram.
func (c *Cluster) InstallLatestRelease(ctx context.Context) error {
	if err := machine.TypeOnEach(ctx, c.Nodes, ReleasedProgram+" image | ctr -n k8s.io images import -"); err != nil {
		return err
	}
	source := filepath.Join(c.Site.Gateway.Dir, "released")
	if err := os.Mkdir(source, 0o755); err != nil {
		return err
	}
	// The chart has no values for the ports.
	return c.runAsAdministrator(ctx, `git -c safe.directory="$PWD" archive `+released.Commits[released.Latest]+` deploy/helm | tar -xC `+source+`
		cd `+source+`/deploy/helm
		sed -i 's/9797/9897/; s/7996/7896/; s/7997/7897/' grapevine/templates/agent.yaml
		helm install released ./grapevine --namespace=`+ReleasedNamespace+` --create-namespace --wait --set=dataPath=/var/lib/released \
			--set='args={--web.listen-address=:9897,--mesh.bind=:7896,--mesh.exchange=:7897,--echo.listen-address=:7898}'`)
}
