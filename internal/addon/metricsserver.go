package addon

// metricsServer is metrics-server.
var metricsServer = &Addon{
	Name:      "metrics-server",
	Provides:  ResourceMetrics,
	Workloads: []string{"metrics-server"},
	Processes: []string{"metrics-server"},
}
