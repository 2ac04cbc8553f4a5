// Package alert has what all notifications share: it makes alerts from root causes, tracks when they begin and end,
// and chooses the nodes that send them.
package alert

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/prometheus/common/model"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
)

// Name is that of the alert for a root cause. The Prometheus alert has the same.
const Name = "GrapevineCause"

// Origin is what all alerts of one agent have in common.
type Origin struct {
	Cluster    string         // its name; empty if it has none
	Labels     model.LabelSet // added to every alert, like external_labels of Prometheus
	StatusPage string         // URL; empty if it is not known yet
}

// NewOrigin returns the origin of the node that has made the status. scheme is that of its status page.
func NewOrigin(status *diagnosis.Status, scheme string, labels model.LabelSet) Origin {
	from := Origin{Cluster: status.ClusterName(), Labels: labels}
	i := slices.IndexFunc(status.Nodes, func(n diagnosis.Node) bool { return n.Node == status.Node })
	if i >= 0 && status.Nodes[i].Web != "" {
		from.StatusPage = scheme + "://" + status.Nodes[i].Web
	}
	return from
}

// Alert is an alert as Alertmanager receives it.
type Alert struct {
	Labels      model.LabelSet `json:"labels"`
	Annotations model.LabelSet `json:"annotations"`
}

// InCluster returns the alert as it is sent: with the name of its cluster, which may be empty, as an annotation. As a
// label, the name would make a new alert of each one that is firing, and Alertmanager would not merge it with that of Prometheus.
func (a Alert) InCluster(name string) Alert {
	if name != "" {
		a.Annotations = a.Annotations.Merge(model.LabelSet{"cluster": validText(model.LabelValue(name))})
	}
	return a
}

// New returns the alert for a cause on a node, which may be empty. It has the labels of the Prometheus
// alert, and those of the origin.
func New(c *diagnosis.Cause, node string, from Origin) Alert {
	labels := from.Labels.Merge(model.LabelSet{
		model.AlertNameLabel: Name,
		"severity":           model.LabelValue(c.Severity.String()),
		"cause":              model.LabelValue(c.ID),
		"check":              model.LabelValue(c.Check),
		"subject":            model.LabelValue(c.Subject),
		"node":               model.LabelValue(node),
		"summary":            model.LabelValue(c.Summary),
	})
	for name, value := range labels {
		if value == "" {
			delete(labels, name)
		} else {
			labels[name] = validText(value)
		}
	}

	annotations := model.LabelSet{
		"summary":     Summary(labels),
		"description": validText(model.LabelValue(diagnosis.WithEvidence(c.Text, c.Evidence()))),
	}
	if c.Runbook != "" && from.StatusPage != "" {
		annotations["runbook_url"] = model.LabelValue(from.StatusPage + "/runbooks/" + c.Runbook)
	}
	return Alert{Labels: labels, Annotations: annotations}
}

// validText replaces what is not UTF-8 in a text that may come from another node, as the Prometheus alert has it.
func validText(text model.LabelValue) model.LabelValue {
	return model.LabelValue(strings.ToValidUTF8(string(text), "?"))
}

// Summary returns a sentence that says what is wrong and where.
func Summary(labels model.LabelSet) model.LabelValue {
	summary := labels["summary"]
	if labels["node"] != "" {
		summary += " on " + labels["node"]
	}
	return summary + "."
}

// ID is the labels of an alert as JSON, so that a node that knows only the ID can send its end.
type ID string

// NewID returns the ID of the alert with these labels.
func NewID(labels model.LabelSet) ID {
	id, _ := json.Marshal(labels) // strings always have a form in JSON
	return ID(id)
}

// Labels returns nil if the ID is invalid.
func (id ID) Labels() model.LabelSet {
	var labels model.LabelSet
	if err := json.Unmarshal([]byte(id), &labels); err != nil || NewID(labels) != id {
		return nil
	}
	return labels
}
