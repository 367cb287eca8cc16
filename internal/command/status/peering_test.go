package status

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// A pgReading is an answer of `ceph status` in which some placement groups have a state, and the others are active and clean.
type pgReading struct {
	total, count int
	state        string
}

// playPGs makes Ceph give these answers, and then repeat the last one.
func playPGs(t *testing.T, l *lab, readings []pgReading) {
	status, err := pve.Read[map[string]json.RawMessage](t.Context(), l.Cluster.Nodes.API("pve1"), "/nodes/pve1/ceph/status")
	if err != nil {
		t.Fatal(err)
	}

	status["health"] = []byte(`{"status":"HEALTH_WARN","checks":{"PG_AVAILABILITY":
		{"severity":"HEALTH_WARN","muted":false,"summary":{"message":"Reduced data availability"}}}}`)
	for i, r := range readings {
		const pgmap = `{"num_pgs":%d,"pgs_by_state":[{"state_name":"active+clean","count":%d},{"state_name":%q,"count":%d}]}`
		status["pgmap"] = fmt.Appendf(nil, pgmap, r.total, r.total-r.count, r.state, r.count)
		data, err := json.Marshal(status)
		if err != nil {
			t.Fatal(err)
		}

		rule := pvesim.Rule{Path: "/nodes/*/ceph/status", Status: 200, Body: `{"data":` + string(data) + `}`}
		if i < len(readings)-1 {
			rule.Times = 1
		}
		l.Fake.Inject(rule)
	}
}

func TestPGsThatPeerAreAnOutageOnlyWithoutProgress(t *testing.T) {
	for name, tt := range map[string]struct {
		readings []pgReading
		isOutage bool
	}{
		"a merge":               {readings: []pgReading{{128, 2, "peering"}, {128, 2, "peering"}, {127, 2, "clean+premerge+peered"}}},
		"a hang":                {readings: []pgReading{{128, 2, "peering"}}, isOutage: true},
		"a hang beside a merge": {readings: []pgReading{{128, 40, "peering"}, {127, 40, "peering"}}, isOutage: true},
		"they go down":          {readings: []pgReading{{128, 2, "peering"}, {127, 2, "down"}}, isOutage: true},
		"the manager stops":     {readings: []pgReading{{128, 2, "peering"}, {0, 0, "unknown"}}, isOutage: true},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t, pvesim.V92)
			playPGs(t, l, tt.readings)

			r, text := statusOf(t, l)
			if strings.Contains(text, "guests cannot read or write") != tt.isOutage || r.OK() == tt.isOutage {
				t.Errorf("the status is\n%s", text)
			}
		})
	}
}
