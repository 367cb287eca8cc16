package alerts

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// These files are not in tests, because they have series that no exporter has.
func TestOtherJobsAndLabelsDoNotStopRules(t *testing.T) {
	runPromtool(t, need(t, "promtool", "prometheus"), "testdata/other-jobs_test.yaml", "testdata/other-hosts_test.yaml", "testdata/relabel_test.yaml")
}

func TestTheJobForCephCanHaveAnyName(t *testing.T) {
	runPromtool(t, need(t, "promtool", "prometheus"), "testdata/ceph-job_test.yaml")
}

// promtool evaluates each group in each step. A real Prometheus begins with a slow group only minutes after its start.
func TestRulesWorkBeforeTheSlowGroupsHaveRun(t *testing.T) {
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
	writeYAML(t, filepath.Join(dir, "rules.yaml"), map[string][]Group{"groups": groupsOf(neededFor(graph, checked), withTexts, nil)})
	text, err := os.ReadFile("testdata/pause_test.yaml")
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "test.yaml"), text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}

	runPromtool(t, promtool, filepath.Join(dir, "test.yaml"))
}
