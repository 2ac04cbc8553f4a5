package nodefiles

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/distro"
)

// switches are the settings with which a server of k3s or RKE2 does not run a program. It writes the program's files
// all the same.
var switches = map[distro.Program]string{
	distro.Kubelet:           "disable-agent",
	distro.APIServer:         "disable-apiserver",
	distro.Etcd:              "disable-etcd",
	distro.Scheduler:         "disable-scheduler",
	distro.ControllerManager: "disable-controller-manager",
}

// listSwitch is the setting of k0s with a list of such programs.
const listSwitch = "disable-components"

// applySwitches removes the programs that the settings of its installer turn off from a layout.
func (f Files) applySwitches(layout *distro.Layout, settings map[string]string) {
	if len(settings) == 0 {
		return
	}
	if !f.exists(layout.Admin) && !f.exists(filepath.Join(layout.DataDir, "server")) {
		return // a worker ignores them, and may have the same configuration file
	}
	for program, name := range switches {
		if isOff, _ := strconv.ParseBool(settings[name]); isOff {
			layout.TurnOff(program, name)
		}
		if slices.Contains(strings.Split(settings[listSwitch], ","), string(program)) {
			layout.TurnOff(program, listSwitch)
		}
	}
}

// ErrTurnedOff is the kind of ErrAbsent that is certain and intended.
var ErrTurnedOff = fmt.Errorf("%w", ErrAbsent)

// turnedOff returns an error that wraps ErrTurnedOff if a setting of the installer turns a program off.
func turnedOff(layouts []distro.Layout, program distro.Program) error {
	for i := range layouts {
		if setting := layouts[i].Off[program]; setting != "" {
			return fmt.Errorf("%s is %w: %s runs with %s", program, ErrTurnedOff, layouts[i].Installer, setting)
		}
	}
	return nil
}
