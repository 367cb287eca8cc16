package status

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/operatelab"
)

func TestAlertsAreUnknownUnlessOwnPrometheusHasTheCluster(t *testing.T) {
	l := newLab(t, operatelab.SampledReleases(t)[0])
	for rows, known := range map[string]bool{
		``: false,
		`{"metric":{"part":"problem","alertname":"DiskHot","severity":"warning","node":"pve1"},"value":[1,"1"]}`: false,
		`{"metric":{"part":"answering","node":"pve1"},"value":[1,"1"]}`:                                          true,
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"status":"success","data":{"resultType":"vector","result":[%s]}}`, rows)
		}))
		l.Cluster.Prometheus = server.URL + "/"
		r, err := Read(t.Context(), l.Cluster)
		if err != nil {
			t.Fatal(err)
		}
		hasAlert := r.Pager != nil && len(r.Pager.Alerts) > 0
		if strings.Contains(r.Text(), "no current data") == known || hasAlert != strings.Contains(rows, "DiskHot") {
			t.Errorf("%q:\n%s", rows, r.Text())
		}
		server.Close()
	}
	if _, err := readOwnPrometheus(t.Context(), "http://u:s3cret@127.0.0.1:port", "pve"); err == nil || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("a URL that is not valid: %v", err)
	}
}
