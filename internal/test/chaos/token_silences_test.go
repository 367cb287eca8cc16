package chaos

import (
	"testing"
	"time"
)

// beginShutdownWithMigration plays the start of a shutdown with the policy migrate: stopall, the end of pvestatd, and one long migration.
func (w *world) beginShutdownWithMigration(n *node) {
	n.tasks = append(n.tasks,
		task{kind: "stopall", status: "OK", start: w.now, end: w.now},
		task{kind: "qmigrate", vmid: w.haGuest().vmid, start: w.now + time.Second})
	n.unitState = unitState{brokenUnit: unitPvestatd, brokenHow: unitDead, brokenAt: w.now}
	w.changes++
}

func TestSilentNodesWithAToken(t *testing.T) {
	t.Parallel()
	hang := []string{"GuestStorageLost", "NodeStatusUnknown pve1", "NodeStatusUnknown pve2", "NodeStatusUnknown pve3"}

	playTokenCases(t, []tokenCase{
		{name: "a shutdown migrates a guest for a quarter of an hour", begin: func(r *tokenRun) {
			r.beginShutdownWithMigration(r.faultyNode())
		}},
		{name: "pvestatd dies while another node shuts down", want: []string{"NodeStatusUnknown pve1"}, begin: func(r *tokenRun) {
			r.breakUnit(r.nodes[0], unitPvestatd, unitDead)
			r.beginShutdownWithMigration(r.faultyNode())
		}},
		{name: "the NAS hangs, and the exporter restarts before Proxmox VE drops the values", want: hang,
			begin: func(r *tokenRun) { r.hangStorage() },
			look:  restartsAt(warmUp + 4*time.Minute + 45*time.Second)},
		{name: "the NAS hangs, and the exporter restarts later", want: hang,
			begin: func(r *tokenRun) { r.hangStorage() },
			look:  restartsAt(warmUp + 9*time.Minute)},
		{name: "the NAS hangs, and so does a bulk shutdown of its guests", want: hang, look: endsNoAlert, begin: func(r *tokenRun) {
			r.hangStorage()
			r.after(9*time.Minute, func() {
				for _, g := range r.guests {
					g.node.tasks = append(g.node.tasks,
						task{kind: "stopall", start: r.now}, task{kind: "qmshutdown", vmid: g.vmid, start: r.now + time.Second})
				}
				r.changes++
			})
		}},
	})
}

// restartsAt restarts the exporter at a time. No alert may end after that.
func restartsAt(at time.Duration) func(*tokenRun) {
	return func(r *tokenRun) {
		if r.now == at {
			r.restartExporter()
		}
		endsNoAlert(r)
	}
}

func endsNoAlert(r *tokenRun) {
	if len(r.firing()) < len(r.fired) {
		r.t.Fatalf("an alert has ended:\n%s", r.story())
	}
}

func TestATokenTellsANASThatHangsOneNodeFromADeadPvestatd(t *testing.T) {
	hangs := func(r *tokenRun) { r.breakUnit(r.faultyNode(), unitPvestatd, unitHangs) }
	allDie := func(r *tokenRun) {
		for _, n := range r.nodes {
			r.breakUnit(n, unitPvestatd, unitDead)
		}
	}

	playTokenCases(t, []tokenCase{
		{name: "it waits on one node", begin: hangs, look: endsNoAlert, want: []string{"GuestStorageLost", "NodeStatusUnknown pve2"}},
		{name: "it is dead on all nodes", begin: allDie, want: []string{"NodeStatusUnknown pve1", "NodeStatusUnknown pve2", "NodeStatusUnknown pve3"}},
	})
}
