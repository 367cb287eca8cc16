package ruletests

import (
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestCoreReportsANodeWithoutATargetUnlessThatIsNormal(t *testing.T) {
	testkit.Slow(t)
	const member = `123 corosync_member_up{node="pve4"} = `
	reported := map[string]model.Duration{`NodeNotMonitored{node="pve4"}`: model.Duration(30*time.Minute + 30*time.Second)}

	for name, tt := range map[string]struct {
		file   string
		series []string
		fires  map[string]model.Duration
	}{
		"it is excused":           {"alerts: {NodeNotMonitored: {except: {nodes: [pve4]}}}", []string{member + "1"}, nil},
		"the alert is off":        {"alerts: {NodeNotMonitored: {enabled: false}}", []string{member + "1"}, nil},
		"another node is excused": {"alerts: {NodeNotMonitored: {except: {nodes: [pve3]}}}", []string{member + "1"}, reported},
		"it is a spare that runs": {"spareNodes: [pve4]", []string{member + "1"}, reported},
		"it is a spare that is shut down after 20 minutes": {
			"spareNodes: [pve4]", []string{member + "1x79 0x160", `123 quorate_spare_node_off{node="pve4"} = _x80 1x160`}, nil,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			settings, err := alertconfig.ReadSettings("alerts.yaml", []byte(tt.file))
			if err != nil {
				t.Fatal(err)
			}

			c := coreCase{
				Series:   append(tt.series, `1 quorate_node_info{node="pve1"} = 1`, `2 quorate_node_info{node="pve2"} = 1`),
				Fires:    tt.fires,
				Lasts:    model.Duration(35 * time.Minute),
				settings: settings,
			}
			c.test(t, readCoreCases(t), coreJob{Name: "quorate"}).run(t, "NodeNotMonitored")
		})
	}
}
