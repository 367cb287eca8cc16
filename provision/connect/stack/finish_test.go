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

func TestAClusterThatIsOffFailsOnlyItsOwnRun(t *testing.T) {
	proof := promcheck.Proof{Report: check.Report{Items: []check.Item{{Name: "nodes of home", State: check.Failed, Found: "reads no node"}}}}
	for run, want := range map[string]bool{"home": false, "north": true} {
		s := &Stack{settings: Settings{Cluster: run}, want: setup{Clusters: []cluster{{Name: "home"}, {Name: "north"}}}}
		s.alertmanager.owner = ours
		if text, isProven := s.describe(proof); isProven != want || !strings.Contains(text, "reads no node") {
			t.Errorf("in the run for %s, proven: %t\n%s", run, isProven, text)
		}
	}
}

func TestCriticalAlertsThatTakeANewWayGetATest(t *testing.T) {
	const phone, mail = "ntfy://ntfy.example/a", "me@example.com"
	for _, c := range []struct {
		stored, given []string
		want          bool
	}{
		{[]string{phone}, []string{phone}, false},
		{[]string{phone, mail}, []string{phone}, false},
		{[]string{phone}, []string{mail}, true},
		{[]string{"day " + phone}, []string{phone}, true},
		{[]string{phone}, []string{"day " + phone}, true}, // the routes of the user now send them
		{nil, []string{"day " + phone}, false},
	} {
		s := &Stack{settings: Settings{Cluster: "pve", Port: 9921}, want: setup{Addresses: c.given}}
		s.stored = setup{Addresses: c.stored, Clusters: []cluster{{Name: "pve", Port: 9921}}}
		if got := s.hasNewReceiver(); got != c.want {
			t.Errorf("from %q to %q: got %t", c.stored, c.given, got)
		}
	}
}
