package smoke

import "github.com/grapevine-mesh/grapevine/internal/fault"

// The steps of a run in a cluster, in their order.
const (
	StepAdmit    = "admit"
	StepSchedule = "schedule"
	StepStart    = "start"
	StepRuntime  = "runtime"
	StepTCP      = "pod-tcp"
	StepUDP      = "pod-udp"
	StepService  = "service"
	StepDNS      = "dns"
	StepAPI      = "api"
	StepPolicy   = "policy"
	StepVolume   = "volume"
	StepDelete   = "delete"
)

// The steps of a run that tests only a container runtime, in their order. The last one is
// StepDelete.
const (
	StepAnswer        = "answer"
	StepImage         = "image"
	StepServer        = "server"
	StepClient        = "client"
	StepContainerTCP  = "tcp"
	StepContainerUDP  = "udp"
	StepContainerName = "name"
)

// stepInfo describes a step.
type stepInfo struct {
	proves    string
	fault     fault.Name // explains a failure of the step if a check has found it; may be empty
	dependsOn []string   // if one of these steps has failed, a failure of this one proves nothing
}

var steps = map[string]stepInfo{
	StepAdmit: {
		proves: "the API server accepts pods and a service",
		fault:  fault.APIServer,
	},
	StepSchedule: {
		proves: "the scheduler assigns the pods to nodes",
		fault:  fault.Scheduler,
	},
	StepStart: {
		proves: "the kubelets accept the pods",
		fault:  fault.Kubelet,
	},
	StepRuntime: {
		proves: "the container runtimes run the pods",
		fault:  fault.CRI,
	},
	StepTCP: {
		proves: "the pods reach each other over TCP",
		fault:  fault.Overlay,
	},
	StepUDP: {
		proves:    "the pods reach each other over UDP",
		fault:     fault.Overlay,
		dependsOn: []string{StepTCP},
	},
	StepService: {
		proves:    "the pods reach the service at its cluster address",
		fault:     fault.Service,
		dependsOn: []string{StepTCP, StepUDP},
	},
	StepDNS: {
		proves:    "the pods can resolve the name of the service",
		fault:     fault.DNS,
		dependsOn: []string{StepTCP, StepUDP, StepService},
	},
	StepAPI: {
		proves:    "the pods reach the API server",
		fault:     fault.Service,
		dependsOn: []string{StepService},
	},
	StepPolicy: {
		proves:    "a NetworkPolicy is enforced",
		dependsOn: []string{StepTCP},
	},
	StepVolume: {
		proves: "a pod can write to a volume",
	},
	StepDelete: {
		proves:    "everything was removed",
		fault:     fault.Kubelet,
		dependsOn: []string{StepStart, StepRuntime, StepServer, StepClient},
	},

	StepAnswer: {
		proves: "the container runtime responds",
	},
	StepImage: {
		proves: "the image is available",
	},
	StepServer: {
		proves: "a container starts",
	},
	StepClient: {
		proves: "another container runs until it ends",
	},
	StepContainerTCP: {
		proves: "the containers reach each other over TCP",
	},
	StepContainerUDP: {
		proves:    "the containers reach each other over UDP",
		dependsOn: []string{StepContainerTCP},
	},
	StepContainerName: {
		proves: "the containers can resolve each other's names",
	},
}

// stepNames lists the steps of a run with these settings.
func (s *Settings) stepNames() []string {
	names := append([]string{StepAdmit, StepSchedule, StepStart, StepRuntime}, s.clientSteps()...)
	if s.Steps.Policy {
		names = append(names, StepPolicy)
	}
	if s.Steps.Volume {
		names = append(names, StepVolume)
	}
	return append(names, StepDelete)
}

// clientSteps lists the steps that each client takes.
func (s *Settings) clientSteps() []string {
	names := []string{StepTCP, StepUDP, StepService}
	if s.Steps.DNS {
		names = append(names, StepDNS)
	}
	if s.Steps.API {
		names = append(names, StepAPI)
	}
	return names
}
