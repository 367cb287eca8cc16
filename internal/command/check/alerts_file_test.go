package check

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/exporter"
)

func TestTheAlertsFileIsComparedWithTheLoadedRules(t *testing.T) {
	const (
		withWait = "alerts: {StorageNearFull: {for: 12h}}"
		record   = `{"name": "quorate:alerts_file_key", "labels": {"key": "for: 12h of StorageNearFull"}}`
	)
	for _, c := range []struct {
		file, rules string
		want        State
		text        string
	}{
		{withWait, record, OK, "alerts.yaml"},
		{withWait, "", Warning, "line 1: for: 12h of StorageNearFull => quorate bundle write DIR --rules core --alerts "},
		{withWait, "no JSON", Untested, "for: 12h of StorageNearFull"},
		{"alerts:\n  StorageNearFull: {for: soon}", record, Failed, "alerts.yaml, line 2: for: expected a duration"},
	} {
		prometheus := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"status": "success", "data": {"groups": [{"rules": [%s]}]}}`, c.rules)
		}))
		t.Cleanup(prometheus.Close)

		p := exporter.Program{Prometheus: prometheus.URL}
		p.Sources.FlagsFile = filepath.Join(t.TempDir(), "flags")
		if err := os.WriteFile(filepath.Join(filepath.Dir(p.Sources.FlagsFile), "alerts.yaml"), []byte(c.file), 0o600); err != nil {
			t.Fatal(err)
		}

		items := checkAlertsFile(t.Context(), p)
		if len(items) != 1 || items[0].State != c.want || !strings.Contains(items[0].Found+" => "+items[0].Repair, c.text) {
			t.Errorf("%q with the rules %q: %+v, want %s with %q", c.file, c.rules, items, c.want, c.text)
		}
	}
}
