package ruletests

import "testing"

func TestTheRuleForTeamsLeavesOutGuestsThatNeedNoMessage(t *testing.T) {
	runPromtool(t, need(t, "promtool", "prometheus"), "../../../alerts/testdata/core-teams_test.yaml")
}
