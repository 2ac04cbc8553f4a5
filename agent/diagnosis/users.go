package diagnosis

import (
	"fmt"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// topUsersOf returns who uses the resources that are short on a node, or were when it fell silent.
func topUsersOf(n *clusterview.Node) map[fault.Resource]string {
	facts := n.LastFacts(health.TopUsers)
	if len(facts) == 0 {
		return nil
	}
	users := map[fault.Resource]string{}
	for _, fact := range facts {
		users[fault.Resource(fact.Subject)] = fact.Value
	}
	return users
}

// addTopUsers names the users of a resource whose lack can make the thing slow or silent.
func (c *clusterState) addTopUsers(g *Group) {
	first := g.problems[0]
	n := c.listed[first.site]
	if n == nil || !first.Form.MayBeStarved() {
		return
	}
	for _, resource := range first.fault.StarvedOf {
		if users := n.TopUsers[resource]; users != "" {
			g.Details = strings.TrimPrefix(fmt.Sprintf("%s; largest users of %s on %s: %s", g.Details, resource, n.Node, users), "; ")
			return
		}
	}
}
