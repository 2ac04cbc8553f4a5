package main

// network shows which node reaches which.
func network() dashboard {
	loss := steps{{0, good}, {0.01, fair}, {0.05, warn}, {0.5, bad}}
	trip := steps{{0, good}, {0.01, fair}, {0.05, warn}, {0.25, bad}}
	var rows []row
	rows = append(rows, row{height: 4, panels: []panel{
		networkStat("Node network", "host-network"), networkStat("Pod network", "overlay"), networkStat("Packet sizes", "mtu"),
		networkStat("Services", "service"), networkStat("DNS", "dns"), networkStat("Mesh", "mesh"),
	}})
	for _, n := range []struct{ title, what, prefix, check string }{
		{"Node network", "the node network", "grapevine_host_network", "host-network"},
		{"Pod network (overlay)", "the pod network", "grapevine_overlay", "overlay"},
	} {
		rows = append(rows,
			row{title: n.title, height: 9, panels: []panel{
				matrix("Loss, from row to column", "Share of packets over "+n.what+" without a response. Each node probes a few others. "+
					"A red column is a node that no other reaches, a red row one that reaches no other. A single red cell is the connection between two nodes.", "percentunit", "node", "peer",
					withLegend(most("node, peer", series(n.prefix+"_loss_ratio")), "")).colored(loss).runbook(n.check),
				matrix("Round trip, from row to column", "Median of the last run over "+n.what+".", "s", "node", "peer",
					withLegend(most("node, peer", series(n.prefix+"_round_trip_seconds")), "")).colored(trip).runbook(n.check),
			}},
			row{height: 8, panels: []panel{
				graph("Slowest round trips", "Medians over "+n.what+".", "s",
					withLegend("topk(10, "+now(n.prefix+"_round_trip_seconds", "peer")+")", "{{node}} to {{peer}}")),
				graph("Highest loss", "Share of packets over "+n.what+" without a response.", "percentunit",
					withLegend("topk(10, "+now(n.prefix+"_loss_ratio", "peer")+" > 0)", "{{node}} to {{peer}}")).share().empty("no loss"),
			}})
	}
	rows = append(rows,
		row{title: "Packet sizes", height: 8, panels: []panel{
			matrix("Largest packet, from row to column", "Size in bytes of the largest packet that passes in both directions, on the network with the lower limit.", "", "node", "peer",
				withLegend(aggregate("min", "node, peer", series("grapevine_mtu_path_bytes")), "")).colored(steps{{0, "transparent"}}).runbook("mtu"),
			matrix("Large packets lost", "Small packets arrive and large ones do not: connections are established and then hang. The usual cause is a tunnel whose MTU is too large.", "", "node", "subject",
				withLegend(worst("node, subject", `check="mtu"`), "")).status().runbook("mtu"),
		}},
		row{title: "Services and DNS", height: 7, panels: []panel{
			graph("Connections to Services", "Duration of the last connection to the cluster IP.", "s",
				withLegend("topk(10, "+now("grapevine_service_connect_last_duration_seconds", "address")+")", "{{node}} {{address}}")).empty("no Service is checked").runbook("service"),
			graph("Last DNS query duration", "Duration of the last query, by server and question.", "s",
				withLegend("topk(10, "+now("grapevine_dns_query_last_duration_seconds", "server, question")+")", "{{node}} {{server}} {{question}}")).runbook("dns"),
			graph("DNS query duration, 99th percentile", "Of successful queries from all nodes.", "s",
				withLegend(p99("question", "grapevine_dns_query_duration_seconds", "question"), "{{question}}")),
		}},
		row{title: "Virtual addresses", height: 7, panels: []panel{
			graph("Addresses by state", "Of the API and of Services of type LoadBalancer, whichever nodes are chosen. No machine answers for a lost address, and a wrong one for a contested address. "+
				"Routed addresses are unjudged.", "",
				withLegend(sum("kind, state", most("cluster, kind, state", `grapevine_traffic_addresses{cluster=~"$cluster"}`))+" > 0", "{{kind}} {{state}}")).empty("no virtual addresses").wide(24).runbook("load-balancer"),
		}},
		row{title: "Links and connection tracking", height: 7, panels: []panel{
			matrix("Links", "Whether each device is switched on and has a carrier.", "", "node", "device",
				withLegend(aggregate("min", "node, device", series("grapevine_link_carrier")), "")).words(yesNo).colored(flag).wide(8).runbook("link"),
			graph("Damaged packets", "Of each device that has any.", "pps",
				withLegend(rate("grapevine_link_errors_total", "device")+" > 0", "{{node}} {{device}}")).empty("none"),
			graph("Connection tracking table used", "At 100 % new connections fail.", "percentunit",
				withLegend("topk(10, "+now("grapevine_link_conntrack_entries", "")+" / "+now("grapevine_link_conntrack_entries_limit", "")+")", "{{node}}")).share().limits(over(0.75, 0.9)).runbook("link"),
		}},
	)
	return dashboard{
		name: "network", title: "Network matrix", nodes: true,
		description: "Which node reaches which, over the node network and the pod network: loss, round-trip times, packet sizes; Services, DNS, links.",
		rows:        rows,
	}
}

func networkStat(title, check string) panel {
	return stat(title, "The worst result of the check "+check+" on these nodes.", "", withLegend(worst("", `check="`+check+`"`), "")).status().empty("not probed").runbook(check)
}
