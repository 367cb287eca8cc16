package status

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestStatusShowsAMigrationAndThenItsPause(t *testing.T) {
	l := newLab(t, pvesim.V92)
	move := pve.Params{"target": "pve3", "online": true}
	if err := l.Cluster.Nodes.API("pve2").Do(t.Context(), "POST", "/nodes/pve2/qemu/200/migrate", move, nil); err != nil {
		t.Fatal(err)
	}
	l.Fake.Advance(4 * time.Second)
	_, text := statusOf(t, l)
	operatelab.WantWords(t, text, "vm:200 (build) from pve2 to pve3\n", "[######----------]", "left in the first pass")
	l.Fake.Advance(10 * time.Second)
	_, text = statusOf(t, l)
	operatelab.WantWords(t, text, "vm:200 (build) from pve2 to pve3: migrated, downtime 12ms (a part of the pause)")
	l.Fake.Advance(2 * time.Minute)
	if r, _ := statusOf(t, l); len(r.Migrations) > 0 {
		t.Error(r.Migrations)
	}
}

func TestStatusDoesNotTakeTheTaskListAsProofOfAFailedMigration(t *testing.T) {
	r, _ := statusOf(t, newLab(t, pvesim.V92))
	r.Failed = []Task{{Node: "pve2", Type: "qmigrate", ID: "200", End: r.At.Add(-time.Minute), Status: "migration problems"}}
	operatelab.WantWords(t, r.Text(), "1 failed or cancelled in the last 24 hours", "failed or cancelled 1m 0s ago")
}
