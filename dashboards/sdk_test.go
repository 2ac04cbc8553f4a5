package dashboards

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"regexp"
	"testing"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	grafana "github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/statetimeline"
	"github.com/grafana/grafana-foundation-sdk/go/table"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"

	"github.com/grapevine-mesh/grapevine/test/try"
)

type classicDashboard = grafana.Dashboard //nolint:staticcheck // Grafana 10 does not read the newer format

// missingInSDK is an option of tables that the SDK does not have.
var missingInSDK = regexp.MustCompile(`,\s*"wrapHeaderText": true`)

// checkWithSDK finds unknown and missing fields, and values of a wrong type. It registers only the plugins that we use,
// because all of them take long to compile.
func checkWithSDK(text []byte) error {
	plugins := cog.NewRuntime()
	plugins.RegisterDataqueryVariant(prometheus.VariantConfig())
	plugins.RegisterPanelcfgVariant(stat.VariantConfig())
	plugins.RegisterPanelcfgVariant(statetimeline.VariantConfig())
	plugins.RegisterPanelcfgVariant(table.VariantConfig())
	plugins.RegisterPanelcfgVariant(timeseries.VariantConfig())

	// If all is right, the strict decoder returns an empty list instead of nil, and does not keep the panels.
	err := new(classicDashboard).UnmarshalJSONStrict(missingInSDK.ReplaceAll(text, nil))
	list, isList := errors.AsType[cog.BuildErrors](err)
	isEmptyList := isList && len(list) == 0
	if err != nil && !isEmptyList {
		return err
	}
	var d classicDashboard
	if err := json.Unmarshal(text, &d); err != nil {
		return err
	}
	for _, p := range d.Panels {
		if p.Panel == nil { // a row
			continue
		}
		if _, isKnown := plugins.ConfigForPanelcfgVariant(p.Panel.Type); !isKnown {
			return errors.New("no plugin checks panels of the type " + p.Panel.Type)
		}
	}
	return d.Validate()
}

func TestFoundationSDK(t *testing.T) {
	t.Parallel()
	for _, d := range every(t) {
		text, err := os.ReadFile(d.file)
		try.Must(t, err)
		if err := checkWithSDK(text); err != nil {
			t.Errorf("%s: %v", d.file, err)
		}
	}
}

// The SDK skips what it has no plugin for, so this shows that it reads each part.
func TestFoundationSDKFindsMistakes(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("overview.json")
	try.Must(t, err)
	for _, word := range []string{"timezone", "allValue", "gridPos", "colorMode", "filterable", "legendFormat", "state-timeline"} {
		if checkWithSDK(bytes.ReplaceAll(text, []byte(word), []byte(word+"s"))) == nil {
			t.Errorf("%ss instead of %[1]s is accepted", word)
		}
	}
}
