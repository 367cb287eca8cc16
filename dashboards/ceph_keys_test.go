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
		{of(cephNow, "keys"), "1m", []sample{{"{}", 1}}},
		{of(cephNow, "more"), "1m", []sample{{"{}", 2}}},
	})
}
