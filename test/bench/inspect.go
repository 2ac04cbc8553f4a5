package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/test/machine"
)

// The checks that the default chart runs in both versions. These machines have no kernel log.
var (
	workerChecks       = strings.Fields("apiserver certificates clock cluster cri disk dns host-network kubelet link mesh mtu overlay pods service system")
	controlPlaneChecks = append([]string{"controller-manager", "etcd", "scheduler"}, workerChecks...)
)

// inspect fails if the agents of the node may have done more or less than usual, and notes which are elected.
func (n *node) inspect(ctx context.Context, nodes int) error {
	usual := workerChecks
	if n.isControlPlane {
		usual = controlPlaneChecks
	}
	var errs []error
	for _, t := range []*target{n.current, n.released} {
		if err := errors.Join(t.inspectChecks(ctx, usual), t.inspectStatus(ctx, nodes)); err != nil {
			errs = append(errs, fmt.Errorf("the figures of %s do not count: %w", t, err))
		}
	}
	return errors.Join(errs...)
}

func (t *target) inspectChecks(ctx context.Context, usual []string) error {
	resp, err := t.scraper.get(ctx, t.url+"/metrics/local", "identity")
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	parser := expfmt.NewTextParser(model.LegacyValidation)
	families, err := parser.TextToMetricFamilies(resp.Body)
	if err != nil {
		return err
	}
	t.isElected = families["grapevine_cluster_unschedulable_pods"] != nil
	enabled := nonzeroChecks(families["grapevine_check_enabled"])
	missing := slices.DeleteFunc(slices.Clone(usual), func(name string) bool { return slices.Contains(enabled, name) })
	if len(missing) > 0 {
		return fmt.Errorf("it does not run the checks %q", missing)
	}
	return nil
}

func (t *target) inspectStatus(ctx context.Context, nodes int) error {
	resp, err := t.scraper.get(ctx, t.url+"/api/v1/status", "identity")
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	status := &diagnosis.Status{}
	if err := json.NewDecoder(resp.Body).Decode(status); err != nil {
		return err
	}
	if status.Partition.Up != nodes || len(machine.Complaints(status)) > 0 {
		return fmt.Errorf("it does not report %d healthy nodes:\n%s", nodes, report.Text(status))
	}
	// This is the case if an agent does not use its probe pod.
	if slices.ContainsFunc(status.Coverage.Gaps, func(g diagnosis.Gap) bool { return g.ID == "untested" }) {
		return errors.New(status.Coverage.Text)
	}
	return nil
}

// nonzeroChecks returns the checks for which a gauge is not 0.
func nonzeroChecks(family *dto.MetricFamily) []string {
	var names []string
	for _, m := range family.GetMetric() {
		for _, l := range m.GetLabel() {
			if l.GetName() == "check" && m.GetGauge().GetValue() != 0 {
				names = append(names, l.GetValue())
			}
		}
	}
	return names
}
