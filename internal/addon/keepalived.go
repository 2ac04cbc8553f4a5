package addon

// keepalived holds the virtual address of the API servers. Its process is left out, because it may hold any address.
var keepalived = &Addon{
	Name:       "keepalived",
	Provides:   VirtualAddress,
	StaticPods: []string{"keepalived"},
	Units:      []string{"keepalived"},
}
