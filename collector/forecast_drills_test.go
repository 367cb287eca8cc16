package collector

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/pve"
)

func TestAFailedDrillIsNotExportedAsPassed(t *testing.T) {
	series := func(file string) []string {
		read := func(context.Context) (*pve.Failover, error) {
			return &pve.Failover{FailoverConfig: pve.ParseFailoverConfig(map[string]string{pve.DrillsFile: file}, nil)}, nil
		}
		return scraped{t: t, collect: built(t, ForecastSpec(), Sources{Failover: read})}.lines()
	}
	const passed, failed = `{"at": "1970-01-01T00:01:40Z", "result": "passed"}`, `{"at": "1970-01-01T00:03:20Z", "result": "failed"}`
	file := `[{"drill": "network", "last": ` + passed + `, "lastPassed": ` + passed + `},
		{"drill": "osd", "last": ` + failed + `, "lastPassed": ` + passed + `},
		{"drill": "storage", "last": {"at": "1970-01-01T00:05:00Z", "result": "unfinished"}}]`
	want := []string{
		`quorate_drill_last_passed_timestamp_seconds{drill="network"} 100`,
		`quorate_drill_last_passed_timestamp_seconds{drill="osd"} 100`,
		`quorate_drill_last_run_passed{drill="network"} 1`,
		`quorate_drill_last_run_passed{drill="osd"} 0`,
		`quorate_drill_last_run_passed{drill="storage"} 0`,
		`quorate_drill_last_run_timestamp_seconds{drill="network"} 100`,
		`quorate_drill_last_run_timestamp_seconds{drill="osd"} 200`,
		`quorate_drill_last_run_timestamp_seconds{drill="storage"} 300`,
	}
	if got := series(file); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
	for writes, value := range map[string]string{"measured": "1", "not-measured": "0"} {
		got := series(strings.ReplaceAll(file, `"passed"`, `"passed", "writes": "`+writes+`"`))
		if !slices.Contains(got, `quorate_drill_last_passed_writes_measured{drill="osd"} `+value) {
			t.Errorf("writes %s: got %q", writes, got)
		}
	}
	if got := series(file[:len(file)-1]); slices.ContainsFunc(got, func(line string) bool { return line != "" }) {
		t.Errorf("of a damaged file: %q", got)
	}
}
