package dashboards

import "testing"

func TestErrorsAboutKeyTypesShowCephAsAWarning(t *testing.T) {
	const tickets = `name="AUTH_INSECURE_SERVICE_TICKETS",severity="HEALTH_ERR"`
	inputs := []input{
		{`ceph_health_status{cluster="keys"}`, "2x100"},
		{`ceph_health_detail{cluster="keys",` + tickets + `}`, "1x100"},
		{`ceph_health_status{cluster="more"}`, "2x100"},
		{`ceph_health_detail{cluster="more",` + tickets + `}`, "1x100"},
		{`ceph_health_detail{cluster="more",name="MDS_DAMAGE",severity="HEALTH_ERR"}`, "1x100"},
	}
	promtool(t, inputs, []exprTest{
		{of(cephState(blockedByProblem), "keys"), "1m", []sample{{"{}", 1}}},
		{of(cephState(blockedByProblem), "more"), "1m", []sample{{"{}", 2}}},
	})
}

func TestARefusedKeyIsNotShownAsLostQuorum(t *testing.T) {
	inputs := []input{
		{`quorate_source_up{cluster="key",source="ceph"}`, "0x100"},
		{`quorate_source_login_failed{cluster="key",source="ceph"}`, "1x100"},
		{`quorate_source_up{cluster="down",source="ceph"}`, "0x100"},
		{`quorate_source_login_failed{cluster="down",source="ceph"}`, "0x100"},
	}
	promtool(t, inputs, []exprTest{
		{of(cephState(blockedByProblem), "key"), "1m", []sample{{"{}", 3}}},
		{of(cephState(blockedByProblem), "down"), "1m", []sample{{"{}", 4}}},
	})
}
