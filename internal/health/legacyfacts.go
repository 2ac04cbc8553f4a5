package health

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// InstallationGauge has the facts about the installation as labels, for agents of version 0.2.0. Scrapes
// leave it out, because each series costs storage.
const InstallationGauge = "grapevine_node_installation_info"

// legacyResultFacts are the facts that versions 0.1.0 to 0.3.0 would send.
var legacyResultFacts = map[FactName]Fact{
	NodeResult: {Subject: "kubelet", Value: "node"},
	PodsResult: {Subject: "pods", Value: "system pods"},
}

var gaugeOfFact = map[FactName]string{
	Installation:      InstallationGauge,
	Checks:            "grapevine_check_status",
	CertificateExpiry: "grapevine_certificates_expiry_timestamp_seconds",
	EtcdVoters:        "grapevine_etcd_members",
	EtcdMember:        "grapevine_etcd_member_info",
	EtcdHasLeader:     "grapevine_etcd_has_leader",
	SmokeRun:          "grapevine_smoke_last_run_timestamp_seconds",
	SmokeSteps:        "grapevine_smoke_step_success",
}

// factsFromMetrics returns facts of a node of which none have arrived. Versions 0.1.0 and 0.2.0 neither
// send nor relay them.
func (s *Snapshot) factsFromMetrics(name FactName) (facts Facts) {
	add := func(subject, value string) { facts = append(facts, Fact{name, subject, value}) }
	var checks []string
	steps := 0
	for labels, value := range s.Gauge(gaugeOfFact[name]) {
		switch name {
		case Installation:
			for _, label := range labels {
				add(label.Name, label.Value)
			}
		case Checks:
			checks = append(checks, LabelValue(labels, "check"))
		case CertificateExpiry, SmokeRun:
			add(LabelValue(labels, "path"), TimeValue(time.UnixMilli(int64(1000*value))))
		case EtcdVoters:
			add(LabelValue(labels, "endpoint"), strconv.Itoa(int(value)))
		case EtcdMember:
			add(LabelValue(labels, "endpoint"), LabelValue(labels, "member"))
		case EtcdHasLeader:
			add(LabelValue(labels, "endpoint"), strconv.FormatBool(value == 1))
		case SmokeSteps:
			if value != 1 {
				return nil
			}
			steps++
		}
	}
	if len(checks) > 0 {
		add("", strings.Join(slices.Compact(checks), " "))
	}
	if steps > 0 {
		add("", strconv.Itoa(steps))
	}
	return facts
}
