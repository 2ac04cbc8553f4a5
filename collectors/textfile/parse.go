package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"syscall"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/grapevine-mesh/grapevine/internal/base/plaintext"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

const (
	maxSize   = 2 << 20 // bytes of a file
	maxText   = 1000    // bytes of a name or label value; the mesh shortens longer ones
	maxLabels = 200     // of a series: the parser compares each with all before it
)

// readFile returns the content of a regular file, and when it was written (zero: not known). A link
// may lead to another file of the directory, but not out of it: users who may write to the directory
// must not be able to read all files that the agent can read.
func readFile(root *os.Root, name string) ([]byte, time.Time, error) {
	f, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // does not wait for a writer of a FIFO
	if err != nil {
		return nil, time.Time{}, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, time.Time{}, err
	}
	if !info.Mode().IsRegular() {
		return nil, time.Time{}, errors.New("not a regular file")
	}
	content, err := io.ReadAll(io.LimitReader(f, maxSize+1))
	if err == nil && len(content) > maxSize {
		err = errors.New("the file is larger than " + text.Size(maxSize))
	}
	return content, info.ModTime(), err
}

// parse returns the families that can be exported, and an error for the others.
func parse(content []byte) (families []*dto.MetricFamily, err error) {
	defer func() {
		if v := recover(); v != nil { // the parser panics for some texts
			families = nil
			err = fmt.Errorf("not in the text format: %v", v)
		}
	}()
	var lines bytes.Buffer // as the parser needs them: all end with a line break, and none with spaces
	for line := range bytes.Lines(plaintext.Decode(content)) {
		if bytes.Count(line, []byte("=")) > maxLabels && line[0] != '#' {
			return nil, fmt.Errorf("a series has more than %d labels: %s", maxLabels, text.Clip(string(line[:maxLabels]), 50))
		}
		lines.Write(bytes.TrimRight(line, " \t\n"))
		lines.WriteByte('\n')
	}
	parser := expfmt.NewTextParser(model.LegacyValidation)
	parsed, err := parser.TextToMetricFamilies(&lines)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(parsed)) {
		if reason := checkExportable(parsed[name]); reason != nil {
			err = fmt.Errorf("%s: %w", text.Clip(name, 100), reason)
			continue
		}
		families = append(families, parsed[name])
	}
	return families, err
}

// checkExportable returns why a family cannot be exported beside those of the agent.
func checkExportable(family *dto.MetricFamily) error {
	if !health.IsForeignMetric(family.GetName()) {
		return errors.New("names that begin with grapevine_, go_ or process_ belong to the agent")
	}
	if family.GetType() == dto.MetricType_GAUGE_HISTOGRAM {
		return errors.New("gauge histograms are not supported")
	}
	hasLongText := len(family.GetName()) > maxText
	for _, metric := range family.GetMetric() {
		if metric.TimestampMs != nil {
			return errors.New("timestamps are not supported")
		}
		for _, label := range metric.GetLabel() {
			if label.GetName() == "node" {
				return errors.New("the label node belongs to the agent")
			}
			if len(label.GetName()) > maxText || len(label.GetValue()) > maxText {
				hasLongText = true
			}
		}
	}
	if hasLongText {
		return fmt.Errorf("a name or label value is longer than %d bytes", maxText)
	}
	return nil
}
