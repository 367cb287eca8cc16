package check

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/prom"
)

func TestHistoryAndNumberOfThePagers(t *testing.T) {
	for _, tt := range []struct {
		days, used, peers int
		retention, want   string
	}{
		{20, 99, 3, "30d", "ok 20 days; ok 3"},
		{9, 10, 3, "30d", "ok 9 days so far; these alerts do not yet see their whole period: DiskWearOut; ok 3"},
		{7, 95, 3, "30d", "failed 7 days fit into the disk limit, which is too short for DiskWearOut, TemperatureUnusual; ok 3"},
		{9, 10, 2, "10d", "failed is kept for 10 days, which is too short for DiskWearOut; failed 2 of 3 work together"},
	} {
		answers := map[string]string{
			"/metrics": fmt.Sprintf("prometheus_tsdb_lowest_timestamp_seconds %d\nprometheus_tsdb_retention_limit_bytes 100\nprometheus_tsdb_storage_blocks_bytes %d\n",
				time.Now().Unix()-int64(tt.days)*86400-60, tt.used),
			"/api/v1/status/flags": `{"data":{"storage.tsdb.retention.time":"` + tt.retention + `"}}`,
			"/api/v1/query":        `{"data":{"resultType":"vector","result":[{},{},{},{}]}}`,
			"/api/v2/status":       `{"cluster":{"peers":[{}` + strings.Repeat(",{}", tt.peers-1) + `]}}`,
		}
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, answers[r.URL.Path]) }))
		chain := prom.Client{Prometheus: server.URL, Alertmanager: server.URL, HTTPClient: server.Client()}
		var got []string
		for _, i := range PagerHealth(t.Context(), chain) {
			got = append(got, string(i.State)+" "+i.Found)
		}
		if strings.Join(got, "; ") != tt.want {
			t.Errorf("got %q, want %s", got, tt.want)
		}
		server.Close()
		if items := PagerHealth(t.Context(), chain); items[0].State != Failed {
			t.Errorf("without Prometheus: %v", items)
		}
	}
}
