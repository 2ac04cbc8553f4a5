package alertmanager

import (
	"net/http"
	"net/url"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	"github.com/prometheus/common/model"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/notify/alert/alerttest"
	"github.com/grapevine-mesh/grapevine/test/samples"
)

// Alertmanager merges the alerts of agents of different versions only if they have the same labels.
func TestReleasedAlert(t *testing.T) {
	labels := map[samples.Version]model.LabelSet{samples.V030: {"cluster": "paris"}} // with which the samples were sent
	samples.Each(t, "alertmanager.json", func(t *testing.T, v samples.Version) {
		synctest.Test(t, func(t *testing.T) {
			status := alerttest.ReleasedIncident(t, v.Read(t, "status.json"), "sdb", "state", "raid")
			inbox := make(alerttest.Inbox, 10)
			s := New(Config{
				URLs:   []*url.URL{{Scheme: "http", Host: "alertmanager"}},
				Client: &http.Client{Transport: inbox},
				Scheme: "http",
				Labels: labels[v],
				Status: func() diagnosis.Status { return status },
				Logger: log.NewNopLogger(),
			})
			go s.Run(t.Context())
			time.Sleep(time.Minute)
			if len(inbox) == 0 {
				t.Fatal("no alert was sent")
			}
			alerttest.CompareJSON(t, alerttest.WithOwnLinks(v.Read(t, "alertmanager.json")), <-inbox, "")
		})
	})
}
