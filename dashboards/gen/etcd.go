package main

// etcd shows its members, and the disks below them.
func etcd() dashboard {
	const e = "endpoint"
	return dashboard{
		name: "etcd", title: "etcd", nodes: true,
		description: "Members of etcd, what they wait for, and the disks below them.",
		rows: []row{
			{height: 4, panels: []panel{
				stat("Status", "The worst result of etcd.", "", withLegend(worst("", `check="etcd"`), "")).status().empty(noData).runbook("etcd"),
				stat("Responding", "Endpoints that respond.", "", withLegend(sum("", lowest("grapevine_etcd_up", e)), "")).plain().wide(3),
				stat("Not responding", "Endpoints that do not respond.", "", withLegend(count(lowest("grapevine_etcd_up", e))+" - "+sum("", lowest("grapevine_etcd_up", e)), "")).colored(fromOne(bad)).wide(3).runbook("etcd"),
				stat("Voting members", "Members in the member list that have a vote. More than half of them must run.", "", withLegend(most("", now("grapevine_etcd_members", e)), "")).plain().wide(3),
				stat("Without a leader", "Members that know no leader: they accept no writes.", "", withLegend(sum("", lowest("grapevine_etcd_has_leader", e)+" == bool 0"), "")).colored(fromOne(bad)).wide(3).runbook("elections"),
				stat("Leader changes", "Leader changes within 15 minutes, on the member that counted most. Four are too many.", "", withLegend(most("", now("grapevine_etcd_recent_leader_changes", e)), "")).colored(over(3, 4)).wide(4),
				stat("Alarms", "Active alarms: NOSPACE or CORRUPT.", "", withLegend(sum("", most("cluster, member, alarm", series("grapevine_etcd_alarm_active"))), "")).colored(fromOne(bad)).wide(4).empty("none").runbook("etcd"),
			}},
			{height: 8, panels: []panel{
				list("Members", "Whether each member responds, which one leads, and their versions.", "",
					[]column{
						{label: "node", title: "Node", link: nodeLink}, {label: "endpoint", title: "Endpoint"}, {label: "member", title: "Member"}, {label: "version", title: "Version", width: 90},
						{label: "Value #A", title: "Responds", width: 90, paint: true, words: yesNo, steps: flag},
						{label: "Value #B", title: "Leader", width: 90, words: value(word{0, "", calm}, word{1, "leader", "blue"})},
					},
					withLegend(lowest("grapevine_etcd_up", e), ""), withLegend(now("grapevine_etcd_is_leader", e), ""), withLegend(now("grapevine_etcd_member_info", "endpoint, member, version"), "")).wide(14).runbook("etcd"),
				matrix("Connections between members", "Whether each member is connected to each other one, as it reports itself.", "", "endpoint", "peer",
					withLegend(most("endpoint, peer", series("grapevine_etcd_peer_contact")), "")).words(yesNo).colored(flag).wide(10),
			}},
			{title: "What etcd waits for", height: 8, panels: []panel{
				graph("WAL fsync, 99th percentile", "Duration of the fsyncs of the write-ahead log. etcd recommends less than 10 ms. If it is high, the disk is slow.", "s",
					withLegend(now("grapevine_etcd_wal_fsync_p99_seconds", e), "{{node}} {{endpoint}}")).limits(steps{{0, good}, {0.5, warn}, {1, bad}}).runbook("etcd"),
				graph("etcd's disk, write and fsync", "The same disks, measured by the agent: time to write and fsync 4 KiB.", "s",
					withLegend(now("grapevine_disk_fsync_last_duration_seconds", "mountpoint, device")+" and on (cluster, node) "+now("grapevine_etcd_up", e), "{{node}} {{mountpoint}}")).limits(over(0.1, 1)).runbook("disk"),
				graph("Backend commit, 99th percentile", "Duration of database commits. etcd recommends less than 25 ms.", "s",
					withLegend(now("grapevine_etcd_backend_commit_p99_seconds", e), "{{node}} {{endpoint}}")).limits(steps{{0, good}, {0.5, warn}, {1, bad}}),
				graph("Last read duration", "Duration of a linearizable read of one key, for which the leader has to reach more than half of the members.", "s",
					withLegend(now("grapevine_etcd_read_last_duration_seconds", e), "{{node}} {{endpoint}}")).limits(steps{{0, good}, {0.5, warn}, {1, bad}}).wide(12).runbook("etcd"),
				graph("Read duration, 99th percentile", "Of the same reads.", "s",
					withLegend(p99("node, endpoint", "grapevine_etcd_read_duration_seconds", e), "{{node}} {{endpoint}}")).wide(12),
			}},
			{title: "Raft and database", height: 7, panels: []panel{
				graph("Leader changes", "Leader changes within 15 minutes. Four or more are a warning while they continue.", "", withLegend(now("grapevine_etcd_recent_leader_changes", e), "{{node}} {{endpoint}}")).limits(steps{{0, good}, {4, warn}}).runbook("elections"),
				graph("Database quota used", "At 100 % etcd raises the alarm NOSPACE and refuses writes.", "percentunit",
					withLegend(now("grapevine_etcd_database_size_bytes", e)+" / "+now("grapevine_etcd_database_quota_bytes", e), "{{node}} {{endpoint}}")).share().limits(over(0.8, 0.95)).runbook("etcd"),
				graph("Database", "Size of the file, and the part in use. Defragmentation frees the rest.", "bytes",
					withLegend(now("grapevine_etcd_database_size_bytes", e), "{{node}} file"), withLegend(now("grapevine_etcd_database_in_use_bytes", e), "{{node}} in use")),
			}},
		},
	}
}
