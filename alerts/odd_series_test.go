package alerts

import (
	"os/exec"
	"testing"
)

// The file is not in tests, because it has series of other exporters.
func TestOtherJobsDoNotStopRules(t *testing.T) {
	promtool := need(t, "promtool", "prometheus")
	if out, err := exec.CommandContext(t.Context(), promtool, "test", "rules", "testdata/other-jobs_test.yaml").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
