package schedule

import (
	"maps"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// addNetworkPod names the pod of the CNI plugin in the problems whose steps are about it.
func (j *Job) addNetworkPod(verdicts []check.Verdict, env *check.Env) {
	var pod fault.Names
	for i := range verdicts {
		problem := &verdicts[i].Result
		kind := j.faultOf(&verdicts[i])
		if kind == nil || !kind.NeedsNetworkPod(problem.Form) || isOnOtherNode(problem, env.Node) {
			continue
		}
		if pod == nil {
			found, isKnown := env.Files.NetworkPod()
			if !isKnown {
				return
			}
			pod = fault.Names{fault.NamespaceBlank: found.Namespace, fault.PodBlank: found.Name}
		}
		names := maps.Clone(pod)
		maps.Copy(names, problem.Names)
		problem.Names = names
	}
}
