package main

import "fmt"

// The ranks of clusters. The highest is at the top of the table.
const (
	rankOK = iota
	rankUnknown
	rankWarning
	rankCritical
	rankStopped
)

// clusters has one row for each value of the label cluster.
func clusters() dashboard {
	ranks := value(word{rankOK, "OK", good}, word{rankUnknown, "Unknown", dim}, word{rankWarning, "Warning", warn},
		word{rankCritical, "Critical", bad}, word{rankStopped, "Stopped sending", bad})
	return dashboard{
		name: "clusters", title: "Clusters", fleet: true,
		description: "One row for each cluster, the worst first.",
		rows: []row{{height: 24, panels: []panel{
			list("Clusters", "The current status of each cluster. Stopped sending: Prometheus has data from the chosen time range, but none now. "+
				"Top cause: of the most severe causes, the one with the most effects. Clusters are told apart by the label cluster.", "",
				[]column{
					{label: "cluster", title: "Cluster", width: 180, link: "/d/grapevine-overview?var-datasource=${datasource}&var-cluster=${__value.text:percentencode}"},
					{label: "name", title: "Name", width: 180},
					{label: "Value", title: "Status", width: 140, paint: true, words: ranks},
					{label: "nodes", title: "Nodes", width: 80},
					{label: "reporting", title: "Reporting", width: 100},
					{label: "summary", title: "Top cause"},
				}, withLegend(clusterRows(), "")).sorted("Status", false).wide(24).runbook("GrapevineAbsent"),
		}}},
	}
}

// clusterRows has one series for each row. Its value is the rank, and its labels are the other columns.
func clusterRows() string {
	sending := perCluster(series("grapevine_node_info"))
	rows := "(" + clusterRank(sending) + ")"
	addLabel := func(label, source string) { // source has the value 1, and may lack a cluster
		rows += fmt.Sprintf(" * on (cluster) group_left (%s) (%s or on (cluster) %s)", label, source, sending)
	}
	addValue := func(label, source string) {
		addLabel(label, fmt.Sprintf("count_values by (cluster) (%q, %s)", label, source))
	}
	addLabel("name", clusterName(series("grapevine_cluster_info")))
	addValue("nodes", most("cluster", series("grapevine_mesh_partition_members_known")))
	addValue("reporting", nodesReporting("cluster"))
	addLabel("summary", topCause())

	earlier := func(metric string) string { return "last_over_time(" + series(metric) + "[$__range])" }
	seen := clusterName(earlier("grapevine_cluster_info")) + " or on (cluster) " + perCluster(earlier("grapevine_node_info"))
	return fmt.Sprintf("sort_desc(%s or on (cluster) (%s) * %d)", rows, seen, rankStopped)
}

// clusterRank is the worst of results and diagnosis, as in grapevine status: a dead node has no results, but is a cause.
// A cluster without results is unknown.
func clusterRank(sending string) string {
	ranked := func(rank int, expr string) string { return fmt.Sprintf("%s * %d", expr, rank) }
	has := func(status string, number int) string {
		match := fmt.Sprintf("status=%q", status)
		return perCluster(either(series("grapevine_cause", match), series("grapevine_unexplained", match), fmt.Sprintf("%s == %d", series(statusMetric), number)))
	}
	return either(ranked(rankCritical, has("critical", 2)), ranked(rankWarning, has("warning", 1)), ranked(rankUnknown, has("unknown", 3)),
		ranked(rankOK, perCluster(series(statusMetric))), ranked(rankUnknown, sending))
}

// topCause has the label summary. The metrics do not have the order in which grapevine status lists causes.
func topCause() string {
	top := func(match ...string) string {
		return fmt.Sprintf("topk by (cluster) (1, %s * on (cluster, cause) group_left () %s)",
			most("cluster, cause, summary", series("grapevine_cause", match...)), most("cluster, cause", series("grapevine_cause_effects")))
	}
	return aggregate("group", "cluster, summary", top(`status="critical"`)+" or on (cluster) "+top())
}

// clusterName chooses one name: while a cluster is renamed, it has two.
func clusterName(info string) string {
	return "topk by (cluster) (1, " + most("cluster, name", info) + ")"
}

// perCluster is 1 for each cluster that has a series in expr.
func perCluster(expr string) string { return aggregate("group", "cluster", expr) }
