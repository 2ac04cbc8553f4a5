package textfile

import (
	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"google.golang.org/protobuf/proto"
)

// maxNames limits the bytes of all names, labels and helps. The mesh carries 1 MiB for a node.
const maxNames = 800 << 10

// exporter collects the metric families of several files, as far as they fit.
type exporter struct {
	seriesLeft int
	bytesLeft  int                // for names, labels and helps
	help       map[string]*string // by name of the family
	files      prometheus.Gatherers
}

func newExporter(maxSeries int) *exporter {
	return &exporter{seriesLeft: maxSeries, bytesLeft: maxNames, help: map[string]*string{}}
}

// add returns how many series of a file are exported, and how many there are.
func (e *exporter) add(families []*dto.MetricFamily) (exported, found int) {
	for _, family := range families {
		// All files have to agree on the help of a family. That of the first file is used.
		name := family.GetName()
		if e.help[name] == nil {
			e.help[name] = family.Help
		}
		family.Help = e.help[name]
		e.bytesLeft -= len(name) + len(family.GetHelp())

		var fitting []*dto.Metric
		for _, metric := range family.Metric {
			series := 1 + len(metric.GetHistogram().GetBucket()) + len(metric.GetSummary().GetQuantile())
			size := proto.Size(metric)
			found += series
			if series > e.seriesLeft || size > e.bytesLeft {
				continue
			}
			exported += series
			e.seriesLeft -= series
			e.bytesLeft -= size
			fitting = append(fitting, metric)
		}
		family.Metric = fitting
	}
	e.files = append(e.files, prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) { return families, nil }))
	return exported, found
}

// merge returns the families of all files. The error is about series that occur twice, or with
// different types; the others are returned nevertheless.
func (e *exporter) merge() ([]*dto.MetricFamily, error) {
	return e.files.Gather() // it leaves out families of which no series has fit
}
