package migrate

import (
	"strings"
	"testing"
)

func TestTheThroughputOfABenchIsTheMedian(t *testing.T) {
	r := BenchReport{Guest: "vm:100"}
	for _, mib := range []float64{900, 100, 200} {
		r.Runs = append(r.Runs, MigrationRun{Throughput: mib * (1 << 20), MoveReport: &MoveReport{}})
	}
	if text := r.Text(); !strings.Contains(text, " 200 MiB/s") {
		t.Errorf("want 200 MiB/s in:\n%s", text)
	}
}
