package history

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/testkit"
)

// prometheusWithCore scrapes the exporter 7 as the cluster "home". It lists the rules, and has no other series.
func prometheusWithCore(t *testing.T, rules string) prom.Client {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		data := `{"resultType":"vector","result":[]}`
		switch {
		case strings.HasSuffix(r.URL.Path, "/rules"):
			data = `{"groups":[{"rules":[` + rules + `]}]}`
		case strings.HasSuffix(r.URL.Path, "/values"):
			data = `[]`
		case strings.HasSuffix(r.URL.Path, "/query_range"):
			data = `{"resultType":"matrix","result":[]}`
		case strings.Contains(r.FormValue("query"), "quorate_exporter_id == 7 "):
			data = `{"resultType":"vector","result":[{"metric":{"cluster":"home"},"value":[1,"1"]}]}`
		}
		fmt.Fprintf(w, `{"status":"success","data":%s}`, data)
	}))
	t.Cleanup(server.Close)
	return prom.Direct(server.URL, "").WithBundleNames()
}

const rulesWithAlerts = `{"type":"alerting","name":"NodeDown","labels":{"subject":"quorum"},"alerts":[
	{"state":"firing","labels":{"alertname":"NodeDown","cluster":"home","node":"pve3"},"annotations":{"summary":"Node pve3 is offline"}},
	{"state":"firing","labels":{"alertname":"NodeDown","cluster":"work","node":"pve1"}}]},
	{"type":"alerting","name":"NodeDown","alerts":[{"state":"firing","labels":{"alertname":"NodeDown","cluster":"home","node":"shop"}}]}`

func TestThePageHasOnlyTheCoreAlertsOfItsOwnCluster(t *testing.T) {
	r := Recent{Pager: prometheusWithCore(t, rulesWithAlerts), ExporterID: 7}
	day, err := r.Read(t.Context())
	if err != nil || day.CoreAlerts.Err != nil {
		t.Fatal(err, day.CoreAlerts.Err)
	}

	if all := day.CoreAlerts.All; len(all) != 1 || !all[0].Firing || all[0].Summary != "Node pve3 is offline" {
		t.Errorf("the alerts are %+v", all)
	}
	if !day.OnlyCore || day.Latest.BackupFailed != nil {
		t.Errorf("values of the full set count as read: %+v", day)
	}
}

func TestAPrometheusWithoutDataGivesNoAllClear(t *testing.T) {
	for name, c := range map[string]struct {
		pager prom.Client
		id    uint32
		want  string
	}{
		"no rules":    {prometheusWithCore(t, ""), 7, "core.yaml"},
		"not scraped": {prometheusWithCore(t, rulesWithAlerts), 8, "has not scraped this exporter"},
		"gone":        {prom.Direct(testkit.Address(t), ""), 7, "your Prometheus does not answer"},
	} {
		r := Recent{Pager: c.pager, ExporterID: c.id, HasOnlyToken: true}
		day, err := r.Read(t.Context())
		if !strings.Contains(fmt.Sprint(err), c.want) || !strings.Contains(fmt.Sprint(day.CoreAlerts.Err), c.want) {
			t.Errorf("%s: the events have %v, and the alerts %v", name, err, day.CoreAlerts.Err)
		}
	}
}

func TestWithATokenNothingWaitsForAPrometheusThatHangs(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-t.Context().Done() }))
	t.Cleanup(server.Close)
	r := Recent{Pager: prom.Direct(server.URL, ""), ExporterID: 7, HasOnlyToken: true, MaxWait: time.Millisecond}

	day, err := r.Read(t.Context())
	if !errors.Is(err, ErrLoading) || !errors.Is(day.CoreAlerts.Err, ErrLoading) || day.Latest.Loading {
		t.Errorf("%v: %+v, %v", err, day.Latest, day.CoreAlerts.Err)
	}
}

func TestAPrometheusWithTheCoreIsNoPagerWithoutAlerts(t *testing.T) {
	f := prom.Finder{Local: prometheusWithCore(t, rulesWithAlerts), Expected: func() bool { return true }}
	if p, err := f.Read(t.Context()); p != nil || err != nil {
		t.Errorf("got %+v, %v", p, err)
	}
}
