package check

import "testing"

func TestTheOverviewHasOneLineForAGoodNode(t *testing.T) {
	good := []Item{{"corosync", OK, "quorum", ""}, {"sensors", Absent, "none", ""}}
	reports := []Report{
		{"pve1", good},
		{"pve2", append([]Item{{"Ceph", Failed, "no key", "quorate setup"}, {"disks", Unknown, "no answer", ""}}, good...)},
	}
	want := `pve1: 1 ok, 0 failed
pve2: 1 ok, 1 failed, 1 unknown
  FAIL Ceph   no key
              repair: quorate setup
  ?    disks  no answer
`
	if got := Overview(reports, false); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	if got := Overview(reports[:1], true); got != "pve1: 1 ok, 0 failed\n  ok   corosync  quorum\n  -    sensors   none\n" {
		t.Errorf("with all items:\n%s", got)
	}
}

func TestWhatIsNotTestedIsShownButIsNoFault(t *testing.T) {
	r := Report{"a", []Item{{"routes", OK, "loaded", ""}, {"notifications", Untested, "none yet", "add --test-alert"}}}
	if got, want := r.summary(), "a: 1 ok, 0 failed, 1 not tested"; got != want || !r.OK() {
		t.Errorf("got %q, OK is %t", got, r.OK())
	}
}

func TestAWarningIsShownButIsNoFault(t *testing.T) {
	r := Report{"a", []Item{{"rules", OK, "loaded", ""}, {"times", Warning, "muted", ""}}}
	if got, want := r.Text(), "ok   rules  loaded\nwarn times  muted\na: 1 ok, 0 failed, 1 warning\n"; got != want || !r.OK() {
		t.Errorf("got %q, OK is %t", got, r.OK())
	}
}

func TestAReportWithOnlyAWarningHasNoAdviceForAMachineWithoutQuorate(t *testing.T) {
	report := Report{Machine: "prometheus", Items: []Item{{Name: "rules", State: Warning, Found: "old", Repair: "replace them"}}}
	if got := report.Text(); got != "warn rules  old\n            repair: replace them\nprometheus: 0 ok, 0 failed, 1 warning\n" {
		t.Errorf("got:\n%s", got)
	}
}
