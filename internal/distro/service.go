package distro

// ServiceOf returns the service of systemd that runs a program on this node, without ".service". It is empty for a static pod.
func (n Node) ServiceOf(program Program) string {
	if _, isPod := n.Log(program).(Container); isPod {
		return ""
	}
	if journal, ok := n.Log(program).(Journal); ok {
		return journal.Unit
	}
	if n.component(program) == (Component{}) {
		return ""
	}
	return n.Role.Service
}
