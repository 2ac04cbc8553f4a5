package main

import (
	"fmt"
)

const statusMetric = "grapevine_check_status"

// worst is the status by some labels that a person should see first: critical,
// then warning, then unknown, though its number is the largest.
func worst(by string, match ...string) string {
	s := series(statusMetric, match...)
	return either(most(by, s+" == 2"), most(by, s+" == 1"), most(by, s+" == 3"), most(by, s))
}

// results counts the results of one status. It is 0 where there are results
// and none is such, and nothing where there are none: no data is not health.
func results(status int, by string) string {
	return sum(by, fmt.Sprintf("%s == bool %d", now(statusMetric, "check, subject"), status))
}

// nodesReporting is how many nodes' data arrive. An answer for all says so
// itself; who scrapes every node counts who answers.
func nodesReporting(by string) string {
	return "(" + either(sum(by, now("grapevine_node_up", "")), aggregate("count", by, now("grapevine_node_info", ""))) + ")"
}

// nodesKnown is how many there should be: those that have not said goodbye.
func nodesKnown() string {
	return sum("", most("cluster", series("grapevine_mesh_partition_members_known")))
}
