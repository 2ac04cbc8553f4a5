package schedule

import (
	"cmp"
	"context"
	"maps"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/hostaddr"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/services"
)

// systemdPatience is how long results wait for systemd.
const systemdPatience = time.Second

// programs has the program that each fault is about.
var programs = map[fault.Name]distro.Program{
	fault.Kubelet:           distro.Kubelet,
	fault.CRI:               distro.Runtime,
	fault.Etcd:              distro.Etcd,
	fault.APIServer:         distro.APIServer,
	fault.ControllerManager: distro.ControllerManager,
	fault.Scheduler:         distro.Scheduler,
}

// addServiceStates adds to the problems of programs on this node whether their service is stopped, fails or is starting.
func (j *Job) addServiceStates(ctx context.Context, verdicts []check.Verdict, env *check.Env) {
	for i := range verdicts {
		problem := &verdicts[i].Result
		if problem.Status != health.Critical || len(j.Faults) == 0 {
			continue
		}
		program, isProgram := programs[cmp.Or(problem.Fault, j.Faults[0].Name)]
		if !isProgram {
			continue
		}
		service := serviceOf(env.Files.Installation(), program, problem)
		if service == "" {
			continue
		}
		patience, cancel := context.WithTimeout(ctx, systemdPatience)
		state := services.State(patience, env.Files, service)
		cancel()
		if state != "" {
			names := fault.Names{fault.ServiceBlank: service, fault.ServiceStateBlank: string(state)}
			maps.Copy(names, problem.Names)
			problem.Names = names
		}
	}
}

// serviceOf returns the service of this node that runs the program of a problem. It is empty if there is none.
func serviceOf(installation distro.Installation, program distro.Program, problem *health.Result) string {
	hasAddress := program == distro.APIServer || program == distro.Etcd
	switch {
	case hasAddress && !hostaddr.IsOwn(problem.Subject):
		return ""
	case problem.Form == fault.Proxy && installation.Distro().Role.Service != "":
		program = distro.APIProxy
	case program.IsControlPlane() && !installation.Server:
		return ""
	}
	node := installation.Distro()
	node.Member = problem.Names.EtcdMember()
	return node.ServiceOf(program)
}
