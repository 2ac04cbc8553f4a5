package addon

// keepalived holds the virtual address of the API servers.
var keepalived = &Addon{
	Name:      "keepalived",
	Provides:  APIAccess,
	Workloads: []string{"keepalived"},
	Processes: []string{"keepalived"},
}
