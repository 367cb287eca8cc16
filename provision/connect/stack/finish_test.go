package stack

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/command/check/promcheck"
)

func TestTheLineAboveAWarningCountsThePassedChecks(t *testing.T) {
	text, isProven := (&Stack{}).describe(promcheck.Proof{Report: check.Report{Machine: "monitor", Items: []check.Item{
		{Name: "targets", State: check.OK, Found: "1 target up"},
		{Name: "rules", State: check.OK},
		{Name: "routes", State: check.Warning, Found: "slow", Repair: "shorten it"},
	}}})
	if !isProven || !strings.Contains(text, "monitor: 2 ok, 0 failed, 1 warning") {
		t.Errorf("proven: %t\n%s", isProven, text)
	}
}
