package nodefiles

import (
	"fmt"
	"strconv"

	"github.com/grapevine-mesh/grapevine/internal/distro"
)

// controlPlaneFlags are the flags that are taken from the command line of a running program.
var controlPlaneFlags = []string{
	"advertise-address",
	"bind-address",
	"config",
	"egress-selector-config-file",
	"etcd-servers",
	"etcd-servers-overrides",
	"kubelet-preferred-address-types",
	"leader-elect",
	"leader-elect-resource-name",
	"leader-elect-resource-namespace",
	"secure-port",
	"service-account-signing-key-file",
}

// Instance is how a program of the control plane runs on this node.
type Instance struct {
	Flags map[string]string // by name, without dashes; a flag without a value is "true"; paths are those of the node
	// Embedded says that neither a process nor a manifest has the flags, because another program starts this one,
	// as in k3s and Talos.
	Embedded bool
}

// StaticPod finds a program of the control plane. The error wraps ErrAbsent if it does not run here, and is a
// *HangError if that is not known.
// Flags for the leader election also have what the program's configuration file sets.
func (f Files) StaticPod(program string) (Instance, error) {
	if flags, isKnown := f.startedWith(program, controlPlaneFlags); isKnown {
		return Instance{Flags: f.addLeaderElection(flags)}, nil
	}
	f, missed := f.Track()
	layouts := f.Layouts()
	if err := turnedOff(layouts, distro.Program(program)); err != nil {
		return Instance{}, err
	}
	commands, err := f.manifestCommands(program)
	if err != nil {
		return Instance{}, err
	}
	if len(commands) > 0 {
		start := commands[0]
		return Instance{Flags: f.addLeaderElection(start.pathsOnNode(start.flags))}, nil
	}
	for _, layout := range layouts {
		if flags := f.readArguments(&layout, program); flags != nil && layout.Admin != "" {
			return Instance{Flags: f.addLeaderElection(flags)}, nil
		}
	}
	for _, layout := range layouts {
		if program == string(distro.APIServer) && f.exists(layout.APIServer) {
			return Instance{Embedded: true}, nil
		}
		if f.exists(layout.Kubeconfig(distro.Program(program))) {
			isManifestMissing := layout.Manifests != "" && layout.DataDir == "" // RKE2 writes its own at each start
			if isManifestMissing {
				return Instance{}, missed.Or(nil)
			}
			return Instance{Embedded: true}, nil
		}
	}
	return Instance{}, missed.Or(fmt.Errorf("%s is %w: it has no manifest", program, ErrAbsent))
}

// addLeaderElection adds the settings in the file that the flag --config names. They are for flags that are
// not set, as in the scheduler since Kubernetes 1.22.
func (f Files) addLeaderElection(flags map[string]string) map[string]string {
	if flags["config"] == "" {
		return flags
	}
	var config struct {
		LeaderElection struct {
			LeaderElect       *bool  `yaml:"leaderElect"`
			ResourceName      string `yaml:"resourceName"`
			ResourceNamespace string `yaml:"resourceNamespace"`
		} `yaml:"leaderElection"`
	}
	content, err := f.Read(flags["config"])
	if err != nil || decodeSettings(content, &config) != nil {
		// The lease may have any name. Without this flag nobody expects the usual one.
		if flags["leader-elect"] == "true" && flags["leader-elect-resource-name"] == "" {
			delete(flags, "leader-elect")
		}
		return flags
	}
	election := config.LeaderElection
	inFile := make(map[string]string)
	if election.LeaderElect != nil {
		inFile["leader-elect"] = strconv.FormatBool(*election.LeaderElect)
	}
	if election.ResourceName != "" {
		inFile["leader-elect-resource-name"] = election.ResourceName
	}
	if election.ResourceNamespace != "" {
		inFile["leader-elect-resource-namespace"] = election.ResourceNamespace
	}
	return merge(inFile, flags)
}
