package ruletests

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/test/testkit"
)

// These files are not in tests, because they have series that no exporter has.
func TestOtherJobsAndLabelsDoNotStopRules(t *testing.T) {
	runPromtool(t, need(t, "promtool", "prometheus"), "../../../alerts/testdata/other-jobs_test.yaml", "../../../alerts/testdata/other-hosts_test.yaml", "../../../alerts/testdata/relabel_test.yaml")
}

func TestTheJobForCephCanHaveAnyName(t *testing.T) {
	testkit.Slow(t)
	runPromtool(t, need(t, "promtool", "prometheus"), "../../../alerts/testdata/ceph-job_test.yaml")
}

// promtool evaluates each group in each step. A real Prometheus begins with a slow group only minutes after its start.
func TestRulesWorkBeforeTheSlowGroupsHaveRun(t *testing.T) {
	testkit.Slow(t)
	promtool := need(t, "promtool", "prometheus")
	graph := slices.DeleteFunc(ruleGraph(t), func(r *ruleNode) bool { return r.interval > time.Minute })
	checked := slices.DeleteFunc(slices.Clone(graph), func(r *ruleNode) bool {
		return !slices.Contains([]string{
			"GuestDown", "GuestStillDown", "NodeDown", "NodeAway", "NodeClusterServiceDown", "TemperatureUnusual",
			"GuestStorageLost", "StorageUnavailable", "StorageFull", "TemperatureCritical", "RAIDArrayFailed",
		}, r.Alert)
	})
	withTexts := slices.DeleteFunc(slices.Clone(checked), func(r *ruleNode) bool { return r.Alert != "NodeClusterServiceDown" })

	dir := t.TempDir()
	writeYAML(t, filepath.Join(dir, "rules.yaml"), map[string][]alerts.Group{"groups": groupsOf(neededFor(graph, checked), withTexts, nil)})
	text, err := os.ReadFile("../../../alerts/testdata/pause_test.yaml")
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "test.yaml"), text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}

	runPromtool(t, promtool, filepath.Join(dir, "test.yaml"))
}
