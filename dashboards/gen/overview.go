package main

// overview answers in five seconds: is the cluster healthy, and if not, why.
func overview() dashboard {
	return dashboard{
		name: "overview", title: "Overview",
		description: "Is the cluster healthy, and if not, why: root causes first, then the results of all nodes.",
		rows: []row{
			{height: 4, panels: []panel{
				stat("Cluster", "The worst result of all checks on all nodes. At least a warning while a node is silent or the network is partitioned.", "",
					withLegend(clusterStatus(), "")).status().empty(noData).wide(6).runbook("GrapevineAbsent"),
				stat("Critical", "Critical results: act now.", "", withLegend(results(2, ""), "")).colored(fromOne(bad)).empty(noData).wide(3),
				stat("Warning", "Warnings: look at them in working hours.", "", withLegend(results(1, ""), "")).colored(fromOne(warn)).empty(noData).wide(3),
				stat("Unknown", "Results that are unknown, because a check could not run or the node is in maintenance. Unknown does not mean healthy.", "",
					withLegend(results(3, ""), "")).colored(fromOne(dim)).empty(noData).wide(3),
				stat("Nodes reporting", "Nodes whose data arrives.", "", withLegend(nodesReporting(""), "")).empty(noData).plain().wide(3),
				stat("Nodes silent", "Nodes whose data does not arrive: they are down, cut off, or their agent does not run. Agents that were stopped do not count.", "",
					withLegend(nodesKnown()+" - "+nodesReporting(""), "")).colored(fromOne(bad)).empty(noData).wide(3).runbook("silent", "agent"),
				stat("Nodes partitioned", "Nodes on the other side of a network partition. Their data does not arrive: scrape a node of each side.", "",
					withLegend(split(), "")).colored(fromOne(bad)).empty(noData).wide(3).runbook("split"),
			}},
			{height: 8, panels: []panel{
				list("Root causes", "Problems that others follow from. Effects is how many results are not OK because of it. What to do: see the runbook, or run grapevine status on any node.", "",
					[]column{
						{label: "summary", title: "Cause"},
						{label: "node", title: "Node", width: 120, link: nodeLink},
						{label: "status", title: "Status", width: 80, paint: true, words: value(word{"warning", "Warning", warn}, word{"critical", "Critical", bad})},
						{label: "Value", title: "Effects", width: 75},
						{label: "cause", title: "Runbook", width: 150, link: runbooks + "${__value.text}.md"},
						{label: "cluster", title: "Cluster", width: 110},
					}, withLegend(causes(), "")).sorted("Effects", false).wide(14).empty(noCause),
				timeline("Root causes over time", "When each cause began and ended.", withLegend(causeTimes(), "{{node}} {{cause}}")).wide(10).empty(noCause),
			}},
			{height: 10, title: "What follows from them", panels: []panel{
				matrix("Nodes and checks", "The worst result of each check on each node, for the hundred nodes with the most problems. If a row is red, look at the node; if a column is red, at the component.", "",
					"node", "check", withLegend("("+worst("cluster, node, check")+") and on (cluster, node) topk(100, "+sum("cluster, node", now(statusMetric, "check, subject")+" % 3")+")", "")).
					words(statusWords).colored(statusSteps).wide(24),
			}},
			{height: 10, panels: []panel{
				timeline("Checks over time", "The worst result of each check on all nodes: what failed first, and what later.", withLegend(worst("check"), "{{check}}")),
			}},
		},
	}
}

const noCause = "No root cause is known."

// causes are the root causes, with how many results follow from each. The word
// before the first blank of an ID names its runbook.
func causes() string {
	const labels = "cluster, cause, node, status, summary"
	return `label_replace(` + most(labels, series("grapevine_cause")) + ` * on (cluster, cause) group_left () ` +
		most("cluster, cause", series("grapevine_cause_effects")) + `, "cause", "$1", "cause", "(\\S+).*")`
}

// causeTimes has the numbers of statuses.
func causeTimes() string {
	const labels = "cluster, cause, node"
	return either(most(labels, series("grapevine_cause", `status="critical"`))+" * 2", most(labels, series("grapevine_cause", `status!="critical"`)))
}

// clusterStatus is the worst of all results. The dead and those behind a
// split give none, so their absence counts as a warning.
func clusterStatus() string {
	s := series(statusMetric)
	return either("max("+s+" == 2)",
		"("+nodesKnown()+" - "+nodesReporting("")+" > 0) * 0 + 1",
		"("+split()+" > 0) * 0 + 1",
		"max("+s+" == 1)", "max("+s+" == 3)", "max("+s+")")
}

// split is how many nodes are on the other side, as the side sees it that has
// lost most.
func split() string {
	return sum("", most("cluster", series("grapevine_mesh_partition_members_other_side")))
}

// dataAge is how old the newest data of a node are.
func dataAge() string {
	const by = "cluster, node"
	return "(" + either(aggregate("min", by, series("grapevine_node_snapshot_age_seconds")),
		"time() - "+most(by, "timestamp("+series("grapevine_node_info")+")")) + ")"
}
