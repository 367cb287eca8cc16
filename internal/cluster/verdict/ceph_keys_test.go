package verdict

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/test/clustertest"
)

// withKeyChecks is a healthy cluster after the update to Ceph 19.2.6, with more checks.
func withKeyChecks(more ...cluster.Check) cluster.State {
	s := clustertest.Healthy()
	s.Ceph.Health = "HEALTH_ERR"
	s.Ceph.Checks = append([]cluster.Check{
		{Code: "AUTH_INSECURE_CLIENT_KEY_TYPE"},
		{Code: "AUTH_INSECURE_KEYS_ALLOWED"},
		{Code: "AUTH_INSECURE_KEYS_CREATABLE"},
		{Code: "AUTH_INSECURE_ROTATING_SERVICE_KEY_TYPE"},
		{Code: "AUTH_INSECURE_SERVICE_KEY_TYPE", Error: true},
		{Code: "AUTH_INSECURE_SERVICE_TICKETS", Error: true},
	}, more...)
	return s
}

func TestChecksAboutKeyTypesAreOneWarning(t *testing.T) {
	s := withKeyChecks()
	s.SetAlertState(&cluster.AlertState{Alerts: []cluster.Alert{{Code: "CephKeysInsecure", Severity: cluster.Warning, Firing: true}}})
	got := Problems(s)
	if len(got) != 1 || got[0].Code != "CephKeysInsecure" || got[0].Severity != cluster.Warning || got[0].Runbook == "" {
		t.Errorf("problems: %+v", got)
	}
	if got := forecast.Obstacles(s); got != nil {
		t.Errorf("obstacles: %+v", got)
	}
	section := cephSection(s)
	if section.Severity != cluster.Warning || section.Text != "HEALTH_ERR, only because of key types" {
		t.Errorf("section: %+v", section)
	}
	if slices.ContainsFunc(section.Lines, func(l Line) bool { return l.Severity == cluster.Critical }) {
		t.Errorf("lines: %+v", section.Lines)
	}
	var all []string
	for _, k := range s.Ceph.Checks {
		all = append(all, k.Code)
	}
	if got := Problems(s.Accept(all)); len(got) > 0 {
		t.Errorf("all are accepted: %+v", got)
	}
	if got := Problems(s.Accept(all[1:])); len(got) != 1 {
		t.Errorf("one is not accepted: %+v", got)
	}
}

func TestChecksAboutKeyTypesHideNoOtherCheck(t *testing.T) {
	for _, tt := range []struct {
		check    cluster.Check
		code     cluster.Code
		severity cluster.Severity
	}{
		{cluster.Check{Code: "AUTH_BAD_CAPS", Error: true}, cluster.CephHealthError, cluster.Critical},
		{cluster.Check{Code: "AUTH_EMERGENCY_CIPHERS_SET"}, cluster.CephHealthWarning, cluster.Warning},
	} {
		s := withKeyChecks(tt.check)
		reported := func(p cluster.Problem) bool { return p.Code == tt.code && p.Severity == tt.severity }
		if got := Problems(s); len(got) != 2 || !slices.ContainsFunc(got, reported) {
			t.Errorf("%s: problems: %+v", tt.check.Code, got)
		}
		if got := forecast.Obstacles(s); len(got) != 1 || got[0].Accept != tt.check.Code {
			t.Errorf("%s: obstacles: %+v", tt.check.Code, got)
		}
		if got := cephSection(s); got.Severity != tt.severity {
			t.Errorf("%s: section: %+v", tt.check.Code, got)
		}
	}
}

// Inactive placement groups are only a warning for Ceph.
func TestKeyTypesAreNotCalledTheOnlyReasonDuringAnOutage(t *testing.T) {
	if got := cephSection(withKeyChecks(cluster.Check{Code: "PG_AVAILABILITY"})); got.Text != "HEALTH_ERR" {
		t.Errorf("got %q", got.Text)
	}
}
