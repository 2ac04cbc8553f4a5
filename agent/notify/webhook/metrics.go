package webhook

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/grapevine-mesh/grapevine/agent/notify/alert"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

const (
	workingMetric    = "grapevine_webhook_working"
	retryingMetric   = "grapevine_webhook_retrying"
	sendingMetric    = "grapevine_webhook_sending"
	successMetric    = "grapevine_webhook_last_success_timestamp_seconds"
	toldMetric       = "grapevine_webhook_told"
	unansweredMetric = "grapevine_webhook_unanswered"

	// maxTimes is more often than any alert begins.
	maxTimes = 1e6
)

var (
	workingDesc = prometheus.NewDesc(workingMetric,
		"Whether this node can send messages to a webhook (--webhook.url), or to a monitor (--heartbeat.url; the label begins with monitor). "+
			"After a failed attempt it is 0 until the webhook accepts a message.",
		[]string{"webhook"}, nil)
	retryingDesc = prometheus.NewDesc(retryingMetric,
		"Whether this node is ready to try a webhook again after a failed attempt.",
		[]string{"webhook"}, nil)
	sendingDesc = prometheus.NewDesc(sendingMetric,
		"Whether this node waits for the answer of a webhook. Meanwhile no other node sends to it.",
		[]string{"webhook"}, nil)
	successDesc = prometheus.NewDesc(successMetric,
		"When a webhook last accepted a message from this node, by the clock of the node.",
		[]string{"webhook"}, nil)
	toldDesc = prometheus.NewDesc(toldMetric,
		"How often a webhook has been told that an alert is firing, and that it is resolved, as far as this node knows. "+
			"Only the few nodes that may send have it. alert has the labels of the alert.",
		[]string{"webhook", "alert", "status"}, nil)
	unansweredDesc = prometheus.NewDesc(unansweredMetric,
		"Present while a message about an alert has to be repeated, because the webhook has not answered it. "+
			"1 stands for the first beginning of the alert, 2 for its end, 3 for the next beginning, and so on.",
		[]string{"webhook", "alert"}, nil)
)

// collector has the metrics by which nodes tell each other what the receivers know.
type collector struct {
	receivers  []*receiver
	heartbeats []*heartbeat
}

// Describe implements prometheus.Collector.
func (collector) Describe(ch chan<- *prometheus.Desc) {
	ch <- workingDesc
	ch <- retryingDesc
	ch <- sendingDesc
	ch <- successDesc
	ch <- toldDesc
	ch <- unansweredDesc
}

// Collect implements prometheus.Collector.
func (c collector) Collect(ch chan<- prometheus.Metric) {
	for _, r := range c.receivers {
		r.collect(ch, time.Now())
	}
	for _, h := range c.heartbeats {
		h.mu.Lock()
		h.collectState(ch, time.Now())
		h.mu.Unlock()
	}
}

// collectState sends what the other nodes need for the election. The caller holds mu.
func (e *election) collectState(ch chan<- prometheus.Metric, now time.Time) {
	if e.canSend {
		self := e.self(now)
		ch <- prometheus.MustNewConstMetric(workingDesc, prometheus.GaugeValue, health.BoolValue(self.isWorking), e.name)
		ch <- prometheus.MustNewConstMetric(retryingDesc, prometheus.GaugeValue, health.BoolValue(self.isRetrying), e.name)
		ch <- prometheus.MustNewConstMetric(sendingDesc, prometheus.GaugeValue, health.BoolValue(e.isSending), e.name)
	}
	if !e.state.acceptedAt.IsZero() {
		ch <- prometheus.MustNewConstMetric(successDesc, prometheus.GaugeValue, float64(e.state.acceptedAt.Unix()), e.name)
	}
}

func (r *receiver) collect(ch chan<- prometheus.Metric, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.collectState(ch, now)
	if !r.isChosen {
		return
	}
	for id, t := range r.told {
		if !t.isRecent(sharedMemory, now) {
			continue
		}
		ch <- prometheus.MustNewConstMetric(toldDesc, prometheus.GaugeValue, float64(t.Begins), r.name, string(id), firing)
		ch <- prometheus.MustNewConstMetric(toldDesc, prometheus.GaugeValue, float64(t.Ends), r.name, string(id), resolved)
		if t.needsRepeat() {
			ch <- prometheus.MustNewConstMetric(unansweredDesc, prometheus.GaugeValue, float64(t.Unanswered), r.name, string(id))
		}
	}
}

// gauge returns the value that a metric of another node has for this receiver.
func (e *election) gauge(node *clusterview.Node, metric string) (float64, bool) {
	for labels, value := range node.Snapshot.Gauge(metric) {
		if health.LabelValue(labels, "webhook") == e.name {
			return value, true
		}
	}
	return 0, false
}

// sharedBy returns what the metrics of another node say that the receiver has been told.
func (r *receiver) sharedBy(snapshot *health.Snapshot) ledger {
	shared := ledger{}
	for _, metric := range []string{toldMetric, unansweredMetric} {
		for labels, value := range snapshot.Gauge(metric) {
			isValid := value >= 0 && value < maxTimes
			if !isValid || health.LabelValue(labels, "webhook") != r.name {
				continue
			}
			id := alert.ID(health.LabelValue(labels, "alert"))
			t := shared[id]
			switch {
			case metric == unansweredMetric:
				t.Unanswered = step(value)
			case health.LabelValue(labels, "status") == firing:
				t.Begins = int(value)
			default:
				t.Ends = int(value)
			}
			shared[id] = t
		}
	}
	return shared
}
