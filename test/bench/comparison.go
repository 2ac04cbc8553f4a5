package main

import (
	"fmt"
	"io"
	"text/tabwriter"

	"github.com/grapevine-mesh/grapevine/test/released"
)

// printCosts prints the costs on each node, and their mean. The versions may elect different nodes, which pay more, so
// the mean is the fairest comparison.
func printCosts(nodes []*node, out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "node\tprogram\tCPU, % of a core\theap, MB\tresident, MB")
	for _, n := range nodes {
		printComparison(table, n.name, n)
	}
	printComparison(table, "mean", nodes...)
	return table.Flush()
}

func printComparison(table io.Writer, title string, nodes ...*node) {
	row := func(program func(*node) *target) cost {
		var mean cost
		for _, n := range nodes {
			c := program(n).cost()
			mean.cpu += c.cpu / float64(len(nodes))
			mean.heap += c.heap / float64(len(nodes))
			mean.resident += c.resident / float64(len(nodes))
		}
		t := program(nodes[0])
		name := t.name
		if t.isElected && len(nodes) == 1 {
			name += " (elected)"
		}
		fmt.Fprintf(table, "%s\t%s\t%.3f\t%.1f\t%.1f\n", title, name, mean.cpu, mean.heap, mean.resident)
		return mean
	}
	current := row(func(n *node) *target { return n.current })
	older := row(func(n *node) *target { return n.released })
	exporter := row(func(n *node) *target { return n.exporter })
	ratios := func(name string, base cost) {
		fmt.Fprintf(table, "%s\tratio to %s\t%.2f\t%.2f\t%.2f\n", title, name, current.cpu/base.cpu, current.heap/base.heap, current.resident/base.resident)
	}
	ratios(released.Latest, older)
	ratios("node_exporter", exporter)
}
