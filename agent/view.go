package agent

import "github.com/grapevine-mesh/grapevine/internal/view/clusterview"

// currentView returns the cluster as this node sees it. If the agent was paused, nobody gets the results from
// before: a problem that has ended meanwhile would be reported again.
func (a *Agent) currentView() clusterview.View {
	a.mesh.AwaitRepair()
	return a.mesh.View()
}

func (a *Agent) currentViewForScrapes() clusterview.View {
	a.mesh.AwaitRepair()
	return a.mesh.ViewForScrapes()
}
