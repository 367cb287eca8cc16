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
	withoutRules(t, inputs, wantTile(t, uidCeph, "Health", "keys", 1), wantTile(t, uidCeph, "Health", "more", 2))
}

func TestCephThatNoExporterReadsHasNoHealth(t *testing.T) {
	inputs := []input{{`quorate_source_up{cluster="a",source="ceph"}`, "1 0x9"}, {`ceph_health_status{cluster="a"}`, "0"}}
	withoutRules(t, inputs, wantTile(t, uidCeph, "Health", "a", 3))
}
