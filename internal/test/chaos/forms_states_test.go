package chaos

import (
	"strconv"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
)

func TestEachOutlookOfTheDashboardHasAForm(t *testing.T) {
	b := testBundle(t)
	for title, column := range map[string]string{"What is wrong": "What happens next", "Restarts of guests": "Restart in"} {
		var texts []string
		for _, table := range where(b.panels, func(p panel) bool { return p.Title == title }) {
			words, err := table.wordsOf(column)
			if err != nil {
				t.Fatal(err)
			}
			texts = append(texts, wordsOfValues(t, words)...)
		}

		if texts == nil {
			t.Errorf("the column %q of the table %q has no words", column, title)
		}
		for _, shape := range withoutForm(b.present, texts...) {
			t.Errorf("%s: add a form to forms_dashboard.go for: %s", column, shape)
		}
	}
}

func wordsOfValues(t *testing.T, all mappings) (words []string) {
	for _, m := range all {
		if m.Type != "value" {
			continue
		}
		for number := range m.Options {
			value, err := strconv.ParseFloat(number, 64)
			if err != nil {
				t.Fatal(err)
			}
			words = append(words, all.word(value))
		}
	}
	return words
}

// The verdict puts these values, or texts from the tables about them, into its sentences. They are those of the model.
func TestEachStateInAVerdictHasAForm(t *testing.T) {
	var states []cluster.State
	for _, arming := range []string{pve.HAArmed, pve.HAStandby, pve.HADisarming, pve.HADisarmed} {
		for _, state := range []pve.HAState{"started", "stopped", "request_stop", "migrate", "relocate", "freeze", "fence", "recovery", "error"} {
			for _, requested := range []pve.HARequest{"started", "stopped", "disabled"} {
				for _, node := range []string{"pve1", "pve2"} {
					s := stateWithLostNode()
					s.Guests[0].Node = node
					s.HA.Arming = arming
					s.HA.Services = []pve.HAService{{SID: "vm:100", Known: true, State: state, Requested: requested, Node: node}}
					states = append(states, s)
				}
			}
		}
	}

	for _, check := range []string{
		"MON_DOWN", "MON_DISK_CRIT", "MGR_DOWN", "MDS_DAMAGE", "OSDMAP_FLAGS", "OSD_DOWN", "OSD_FULL", "OSD_BACKFILLFULL", "OSD_NEARFULL",
		"POOL_FULL", "PG_DEGRADED", "PG_AVAILABILITY", "PG_DAMAGED", "OBJECT_UNFOUND", "SLOW_OPS",
	} {
		s := stateWithLostNode()
		s.Ceph = &cluster.Ceph{Health: "HEALTH_WARN", Checks: []cluster.Check{{Code: check}}}
		states = append(states, s)
	}

	locked := stateWithLostNode()
	locked.Guests[0].Lock = "snapshot"
	locked.Crashed = locked.Guests
	states = append(states, locked)

	var texts []string
	for _, s := range states {
		for _, p := range verdict.Problems(s) {
			texts = append(texts, p.Sentence())
		}
	}
	for _, shape := range withoutForm(testBundle(t).present, texts...) {
		t.Errorf("add a form to forms*.go for: %s", shape)
	}
}

// stateWithLostNode returns a cluster without pve2. Its only guest is off.
func stateWithLostNode() cluster.State {
	return cluster.State{
		At:         time.Unix(1_800_000_000, 0),
		SourceNode: "pve1",
		Quorate:    new(true),
		Votes:      &pve.Votes{Present: 2, Expected: 3, Majority: 2},
		Nodes:      []cluster.Node{{Name: "pve1", Online: true}, {Name: "pve2"}, {Name: "pve3", Online: true}},
		Guests:     []pve.Guest{{VMID: 100, Kind: pve.KindVM, Node: "pve1", Status: pve.StatusStopped}},
		HA:         &pve.HA{Master: "pve1", Arming: pve.HAArmed},
		Ceph:       &cluster.Ceph{Absent: true},
	}
}
