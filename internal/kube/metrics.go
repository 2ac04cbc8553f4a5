package kube

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

// Metrics returns the samples of the API server that have one of the names. It keeps no others in memory.
func (c *Client) Metrics(ctx context.Context, names ...string) (model.Vector, error) {
	hasName := func(line []byte) bool {
		end := bytes.IndexAny(line, "{ ")
		return end > 0 && slices.ContainsFunc(names, func(name string) bool { return name == string(line[:end]) })
	}
	answer := c.send(ctx, request{method: http.MethodGet, path: "/metrics", keep: hasName})
	if err := CheckResponse(&answer, "/metrics"); err != nil {
		return nil, err
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(answer.Body))
	if err != nil {
		return nil, fmt.Errorf("reading the metrics of the API server: %w", err)
	}
	return expfmt.ExtractSamples(&expfmt.DecodeOptions{}, slices.Collect(maps.Values(families))...)
}
