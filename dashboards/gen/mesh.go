package main

// mesh shows the connections between agents, and what they cost.
func mesh() dashboard {
	return dashboard{
		name: "mesh", title: "Mesh health and cost", nodes: true,
		description: "Connections between the agents, network partitions, and what agents, gossip and scrapes cost.",
		rows: []row{
			{height: 4, panels: []panel{
				stat("Nodes reporting", "Nodes whose data arrives.", "", withLegend(nodesReporting(""), "")).empty(noData).plain(),
				stat("Nodes silent", "Known nodes whose data does not arrive.", "", withLegend(nodesKnown()+" - "+nodesReporting(""), "")).colored(fromOne(bad)).empty(noData).runbook("agent"),
				stat("Different views", "Groups of nodes that reach different nodes. 1 is normal.", "",
					withLegend(count(`count_values by (cluster) ("view", `+now("grapevine_mesh_partition_view_hash", "")+")"), "")).colored(over(2, 3)).empty(noData).runbook("split"),
				stat("Oldest data", "Age of the oldest data, including nodes that are down.", "s", withLegend(most("", dataAge()), "")).colored(over(30, 120)).empty(noData),
				stat("Scrape complete", "Whether the scraped node has the metrics of all nodes that are up.", "", withLegend("min("+series("grapevine_mesh_scrape_complete")+")", "")).words(yesNo).colored(flag).empty("only in /metrics"),
				stat("Nodes scraped for the cluster", "Nodes that were scraped for the whole cluster in the last five minutes. One is enough, two are normal for a pair of Prometheus servers. With more, Prometheus stores each series several times.", "",
					withLegend(most("", sum("cluster", now("grapevine_web_cluster_scraped", ""))), "")).colored(over(3, 10)).empty(noData).runbook("GrapevineScrapedOnManyNodes"),
			}},
			{title: "Connections", height: 8, panels: []panel{
				graph("Members", "Gossip members by state: the highest count of any node. Gossip alone does not prove that a node is down.", "",
					withLegend(most("cluster, state", series("grapevine_mesh_members")), "{{state}}"),
					withLegend(most("", series("grapevine_mesh_nodes_without_agent")), "Nodes without an agent")),
				graph("Reached", "How many nodes each node reaches, and how many are known.", "",
					withLegend(lowest("grapevine_mesh_partition_members_reached", ""), "{{node}}"), withLegend(most("", series("grapevine_mesh_partition_members_known")), "known")).runbook("split"),
				graph("Age of the newest data", "As seen by the scraped node.", "s", withLegend(dataAge(), "{{node}}")).limits(over(30, 120)),
				graph("Nodes that keep all metrics", "Up to about 2,000 nodes all do, in a larger cluster some of each zone.", "",
					withLegend(sum("cluster", now("grapevine_mesh_keeper", "")), "")),
			}},
			{title: "Traffic", height: 7, panels: []panel{
				graph("Bytes received", "By each node, without gossip.", "Bps", withLegend(rate("grapevine_mesh_exchange_bytes_total", "direction", `direction="in"`), "{{node}}")),
				graph("Bytes sent", "By each node, without gossip.", "Bps", withLegend(rate("grapevine_mesh_exchange_bytes_total", "direction", `direction="out"`), "{{node}}")),
				graph("Frames", "Frames received, by path, and whether they were new. If many come from repair, frames are being lost.", "cps",
					withLegend(sum("path, outcome", rate("grapevine_mesh_frames_received_total", "path, outcome")), "{{path}} {{outcome}}")),
				graph("Exchanges", "Comparisons of data with other nodes, by result.", "cps", withLegend(sum("outcome", rate("grapevine_mesh_exchanges_total", "outcome")), "{{outcome}}")),
				graph("Rejected and dropped", "Rejected peers and frames, by reason. Bytes dropped because a peer was too slow are sent again by repair. Families are metrics that are left out of /metrics.", "cps",
					withLegend(sum("reason", rate("grapevine_mesh_refused_total", "reason")), "rejected: {{reason}}"), withLegend(sum("", rate("grapevine_mesh_shed_bytes_total", "")), "bytes dropped"),
					withLegend(sum("reason", now("grapevine_exposition_dropped_families", "reason")), "families left out: {{reason}}")).runbook("mesh"),
				graph("Frame size", "Size of the newest frame of each node.", "bytes", withLegend(now("grapevine_mesh_frame_bytes", ""), "{{node}}")),
				list("Certificates of the mesh", "When the mesh certificate of each node expires, or its CA if that is earlier.", "s",
					[]column{{label: "node", title: "Node"}, {label: "Value", title: "Expires in", paint: true, steps: expiry}},
					withLegend(lowest("grapevine_mesh_certificate_expiry_timestamp_seconds", "")+" - time()", "")).sorted("Expires in", true).wide(8).empty("no certificates are configured").runbook("GrapevineMeshCertificateExpiring"),
			}},
			{title: "Cost of the agents", height: 7, panels: []panel{
				graph("CPU", "Of one core.", "percentunit", withLegend(rate("process_cpu_seconds_total", ""), "{{node}}")),
				graph("Memory", "Resident memory of the agent.", "bytes", withLegend(now("process_resident_memory_bytes", ""), "{{node}}")),
				graph("Start delay of checks", "How much later than planned checks start. If it is high, the agent needs more CPU time.", "s", withLegend(most("cluster, node", series("grapevine_check_start_delay_seconds")), "{{node}}")).runbook("GrapevineAgentStarved"),
				graph("HTTP requests", "By path and code.", "reqps", withLegend(sum("handler, code", rate("grapevine_web_request_duration_seconds_count", "handler, code")), "{{handler}} {{code}}")),
				graph("HTTP response time, 99th percentile", "From the header of the request to the end of the response.", "s",
					withLegend(p99("handler", "grapevine_web_request_duration_seconds", "handler, code"), "{{handler}}")),
				list("Agents", "Version, start time, and whether the configuration file was accepted.", "",
					[]column{
						{label: "node", title: "Node", link: nodeLink}, {label: "version", title: "Version"}, {label: "revision", title: "Revision"},
						{label: "Value #B", title: "Started", unit: "dateTimeFromNow"}, {label: "Value #C", title: "Configuration", paint: true, words: value(word{0, "rejected", bad}, word{1, "accepted", good}), steps: flag},
					},
					withLegend(now("grapevine_build_info", "version, revision"), ""), withLegend(now("process_start_time_seconds", "")+" * 1000", ""), withLegend(lowest("grapevine_config_last_reload_successful", ""), "")).wide(24).runbook("GrapevineConfigReloadFailed"),
			}},
		},
	}
}
