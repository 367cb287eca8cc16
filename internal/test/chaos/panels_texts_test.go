package chaos

import (
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/test/paneltext"
	"github.com/quorate/quorate/internal/test/testkit"
)

// checkTexts compares what the panels show at the last point of graphs with this step.
func (r panelReader) checkTexts(t *testing.T, step time.Duration, want paneltext.Texts) {
	t.Helper()
	for _, difference := range r.texts(t, step, "cluster", "quorum", "ceph", "ha", "migration", "self").Differences(want) {
		t.Error(difference)
	}
}

// texts returns what the panels of some dashboards show.
func (r panelReader) texts(t *testing.T, step time.Duration, pages ...string) paneltext.Texts {
	t.Helper()
	steps := strings.NewReplacer("$__interval", step.String(), "$__rate_interval", max(step+usualInterval, 4*usualInterval).String())
	query := func(expr string) (vector model.Vector, err error) {
		result, err := r.engine.instant(t.Context(), r.fill(steps.Replace(expr)), r.now)
		for _, sample := range result {
			metric := model.Metric{}
			for name, value := range sample.Metric.Map() {
				metric[model.LabelName(name)] = model.LabelValue(value)
			}
			vector = append(vector, &model.Sample{Metric: metric, Value: model.SampleValue(sample.F)})
		}
		return vector, err
	}

	have, err := paneltext.Read(query, pages...)
	if err != nil {
		t.Fatal(err)
	}
	return have
}

// wantedTexts has the panels that show each of the situations.
func wantedTexts() map[string]paneltext.Texts {
	return map[string]paneltext.Texts{
		"healthy": {
			"cluster: Full rules":      "loaded (transparent)",
			"ceph: Can lose hosts":     "1 (green)",
			"ha: Failed failovers":     "0 (green)",
			"ha: Guests that are down": "State All guests run = OK (green)",
			"cluster: Alerts":          "No alerts = OK (green)",
		},
		"lost-master": {
			"ha: Worst guest":   "recovering (orange)",
			"ha: Failovers now": "2",
			"ha: Nodes":         "pve1 = unknown (purple); pve2 = online (green); pve3 = online (green)",
		},
		"failed-failover": {
			"ha: Worst guest":          "down (red)",
			"ha: Failed failovers":     "2 (red)",
			"ha: Guests that are down": "State lxc/107 srv-ah pve3 = stays off (red); State lxc/108 srv-ai pve3 = may not restart (red); State qemu/106 srv-ag pve3 = may not restart (red)",
		},
		"lost-quorum": {
			"cluster: Guests down":         "9 (red)",
			"quorum: Quorum":               "LOST (red)",
			"quorum: Node states":          "pve1 = no quorum or no data (purple); pve2 = no answer (red); pve3 = no answer (red)",
			"quorum: Guests that are down": "…/100 …/103 …/107 …/108 …/101 …/102 …/104 …/105 …/106 …",
		},
		"degraded-pgs": {
			"ceph: OSDs down":      "1 (orange); of 6",
			"ceph: PGs degraded":   "9 (orange); of 16",
			"ceph: PGs inactive":   "0 (green); of 16",
			"ceph: Can lose hosts": "0 (red)",
		},
		"migration": {
			"migration: Migrations":       "1",
			"migration: Without progress": "1 (orange)",
		},
	}
}

func TestPanelsIgnoreTheOldValuesOfANodeWithoutQuorum(t *testing.T) {
	isolation := event{at: situationStart, action: "cut-off", pick: 2, lasts: never}
	situation{"isolated", []event{isolation}, 6 * time.Minute}.play(t, testBundle(t), func(t *testing.T, r panelReader) error {
		r.checkTexts(t, usualInterval, paneltext.Texts{
			"quorum: Quorum":              "yes (green)",
			"quorum: Quorum on each node": "pve1 = yes (green); pve2 = yes (green); pve3 = LOST (red)",
			"quorum: Node states":         "pve1 = online (green); pve2 = online (green); pve3 = down (red)",
			"quorum: Links down":          "8 (orange); of 12",
			"quorum: Votes":               "2; of 3",
			"quorum: Nodes":               "0 pve3 = 1; 4 pve1 = 1; 4 pve2 = 1; …State pve3 = down (red)",
			"ha: Worst guest":             "OK (green)",
			"ha: Failovers now":           "0",
			"ha: Nodes":                   "pve1 = online (green); pve2 = online (green); pve3 = unknown (purple)",
			"ha: Guests that are down":    "State lxc/107 srv-ah pve3 = stays off (red)",
		})
		return nil
	})
}

func TestTimelinesShowAFaultThatEndedWithinOneStep(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	b := testBundle(t)
	for _, c := range []struct {
		action string
		pick   int
		want   paneltext.Texts
	}{
		{"power-loss", 2, paneltext.Texts{
			"cluster: Nodes down": "0 (green); of 3",
			"cluster: Nodes":      "pve1 = online (green); pve2 = online (green); pve3 = down (red)",
			"quorum: Node states": "pve1 = online (green); pve2 = online (green); pve3 = down (red)",
			"ha: Nodes":           "…pve3 = fence (red)",
			"ha: Guests":          "…qemu/106 srv-ag = recovering (orange)",
			"self: Exporters":     "pve1:9921 = up (green); pve2:9921 = up (green); pve3:9921 = down (orange)",
		}},
		{"blackout", 1, paneltext.Texts{
			"quorum: Quorum":              "yes (green)",
			"quorum: Quorum on each node": "pve1 = LOST (red); pve2 = unknown (purple); pve3 = unknown (purple)",
			"ha: Guests":                  "",
			"ceph: Managers":              "",
		}},
		{"link-down", 1, paneltext.Texts{
			"quorum: Links down":           "0 (green); of 12",
			"quorum: Links that were down": "link 1 pve2 = down (orange); pve1 = up (green); pve3 = up (green)",
		}},
		{"ceph-cables-pulled", 1, paneltext.Texts{
			"ceph: Health":                 "OK (green)",
			"ceph: Health checks":          "…health = warning (orange)",
			"ceph: OSDs by host":           "pve1 = all up (green); pve2 = OSDs down (orange); pve3 = all up (green)",
			"ceph: Monitors":               "…mon.pve2 = not in quorum (orange)…",
			"ceph: PGs with problems":      "degraded = 16; inactive = 0; remapped = 0; undersized = 16",
			"quorum: Networks of Ceph":     "ceph-public pve2 = DOWN (red); pve1 = up (green); pve3 = up (green)",
			"quorum: Ports that were down": "eno1 pve2 = down (orange); eno2 pve2 = down (orange); pve1 = up (green); pve3 = up (green)",
		}},
	} {
		t.Run(c.action, func(t *testing.T) {
			fault := event{at: 4 * time.Minute, action: c.action, pick: c.pick, lasts: 4 * time.Minute}
			situation{c.action, []event{fault}, 6 * time.Minute}.play(t, b, func(t *testing.T, r panelReader) error {
				r.checkTexts(t, 12*time.Minute, c.want)
				return nil
			})
		})
	}
}
