package status

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestAlertsAreUnknownUnlessOwnPrometheusHasTheCluster(t *testing.T) {
	for rows, known := range map[string]bool{
		``: false,
		`{"metric":{"part":"answering","node":"pve1"},"value":[1,"1"]}`: true,
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"status":"success","data":{"resultType":"vector","result":[%s]}}`, rows)
		}))
		if _, err := readOwnPrometheus(t.Context(), server.URL+"/", "pve"); (err == nil) != known {
			t.Errorf("%q: %v", rows, err)
		}
		server.Close()
	}
	if _, err := readOwnPrometheus(t.Context(), "http://u:s3cret@127.0.0.1:port", "pve"); err == nil || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("a URL that is not valid: %v", err)
	}
}
