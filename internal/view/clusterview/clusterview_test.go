package clusterview

import "testing"

func TestDuplicate(t *testing.T) {
	for want, addresses := range map[string][]string{
		"two agents are called a, at 10.0.0.1:7946 and 10.0.0.2:7946":                 {"10.0.0.1:7946", "10.0.0.2:7946"},
		"3 agents are called a, at 10.0.0.1:7946 and 10.0.0.2:7946 and 10.0.0.3:7946": {"10.0.0.1:7946", "10.0.0.2:7946", "10.0.0.3:7946"},
	} {
		if got := (Duplicate{Name: "a", Addresses: addresses}).String(); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestNode(t *testing.T) {
	view := View{Nodes: []Node{{Name: "a"}, {Name: "b"}, {Name: "d"}}}
	for name, want := range map[string]bool{"a": true, "d": true, "c": false, "": false} {
		node, ok := view.Node(name)
		if ok != want || ok && node.Name != name {
			t.Errorf("%s: %v, %v", name, node.Name, ok)
		}
	}
}
