package cluster

import (
	"slices"
	"testing"
)

// withKeyChecks is a healthy cluster after the update to Ceph 19.2.6, with more checks.
func withKeyChecks(more ...Check) State {
	s := healthy()
	s.Ceph.Health = "HEALTH_ERR"
	s.Ceph.Checks = append([]Check{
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
	s.SetPager(&Pager{Alerts: []Alert{{Code: "CephKeysInsecure", Severity: Warning, Firing: true}}})
	got := s.Problems()
	if len(got) != 1 || got[0].Code != "CephKeysInsecure" || got[0].Severity != Warning || got[0].Runbook == "" {
		t.Errorf("problems: %+v", got)
	}
	if got := s.Obstacles(); got != nil {
		t.Errorf("obstacles: %+v", got)
	}
	section := s.cephSection()
	if section.Severity != Warning || section.Text != "HEALTH_ERR, only because of key types" {
		t.Errorf("section: %+v", section)
	}
	if slices.ContainsFunc(section.Lines, func(l Line) bool { return l.Severity == Critical }) {
		t.Errorf("lines: %+v", section.Lines)
	}
	var all []string
	for _, k := range s.Ceph.Checks {
		all = append(all, k.Code)
	}
	if got := s.Accept(all).Problems(); len(got) > 0 {
		t.Errorf("all are accepted: %+v", got)
	}
	if got := s.Accept(all[1:]).Problems(); len(got) != 1 {
		t.Errorf("one is not accepted: %+v", got)
	}
}

func TestChecksAboutKeyTypesHideNoOtherCheck(t *testing.T) {
	for _, tt := range []struct {
		check    Check
		code     Code
		severity Severity
	}{
		{Check{Code: "AUTH_BAD_CAPS", Error: true}, CephHealthError, Critical},
		{Check{Code: "AUTH_EMERGENCY_CIPHERS_SET"}, CephHealthWarning, Warning},
	} {
		s := withKeyChecks(tt.check)
		reported := func(p Problem) bool { return p.Code == tt.code && p.Severity == tt.severity }
		if got := s.Problems(); len(got) != 2 || !slices.ContainsFunc(got, reported) {
			t.Errorf("%s: problems: %+v", tt.check.Code, got)
		}
		if got := s.Obstacles(); len(got) != 1 || got[0].Accept != tt.check.Code {
			t.Errorf("%s: obstacles: %+v", tt.check.Code, got)
		}
		if got := s.cephSection(); got.Severity != tt.severity {
			t.Errorf("%s: section: %+v", tt.check.Code, got)
		}
	}
}

// Inactive placement groups are only a warning for Ceph.
func TestKeyTypesAreNotCalledTheOnlyReasonDuringAnOutage(t *testing.T) {
	if got := withKeyChecks(Check{Code: "PG_AVAILABILITY"}).cephSection(); got.Text != "HEALTH_ERR" {
		t.Errorf("got %q", got.Text)
	}
}
