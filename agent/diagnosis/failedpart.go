package diagnosis

import "github.com/grapevine-mesh/grapevine/internal/fault"

// findFailedRuntimes makes the container runtime the main part of a service such as k3s, if the runtime has exited with an
// error of its own and the service fails. The service starts the runtime, and ends when that does.
func findFailedRuntimes(c *clusterState) {
	failed := map[string]string{} // services, by node
	for _, p := range c.problems {
		service, state := p.Names.Service()
		hasOwnError := p.Log != nil && p.Log.Fatal && p.Log.Source != service+".service"
		if p.fault.Name == fault.CRI && state == fault.ServiceFails && hasOwnError {
			failed[p.Node] = service
			p.mainPart = ""
		}
	}
	for _, p := range c.problems {
		if service, _ := p.Names.Service(); service != "" && service == failed[p.Node] && p.fault.Name != fault.CRI {
			p.mainPart = fault.CRI
		}
	}
}
