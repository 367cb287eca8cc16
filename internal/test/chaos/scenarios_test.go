package chaos

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

// Random plans have these sequences seldom or never.
func TestSequencesThatMustSendAMessage(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	const minute = time.Minute
	plain := shape{nodes: 3, guestsPerNode: 3, links: 2, bootTime: 2 * minute, setup: onNodes}
	watchedFromOutside := plain
	watchedFromOutside.setup = outsideWithRelay
	twoNodes := plain
	twoNodes.nodes = 2
	withHA := plain
	withHA.ha = true
	withCeph := withHA
	withCeph.osdsPerNode = 2
	cephWithoutHA := plain
	cephWithoutHA.osdsPerNode = 1
	noQuorum := []event{
		{at: 10 * minute, lasts: never, action: "corosync-crash", pick: 1},
		{at: 11 * minute, lasts: never, action: "corosync-crash", pick: 2},
	}
	var crashes []event
	for i := range 6 {
		crashes = append(crashes, event{at: time.Duration(10+2*i) * minute, lasts: minute, action: "guest-crash"})
	}
	underHA := func(g *guest) { g.ha, g.onBoot, g.haState, g.haRequested = true, false, "started", "started" }
	byHand := func(g *guest) { g.ha, g.onBoot, g.haState, g.haRequested = false, false, "", "" }
	atBoot := func(g *guest) { g.onBoot = true }
	b := testBundle(t)
	for _, tt := range []struct {
		name    string
		shape   shape
		first   func(*guest) // sets the options of the first guest of pve1, which runs
		prepare func(*world)
		events  []event
		want    string
	}{
		{
			name: "corosync is stopped, and the watchdog resets the node", shape: withHA, first: underHA,
			events: []event{{at: 10 * minute, lasts: never, action: "corosync-crash", pick: 3}},
			want:   "CRITICAL Node pve1 is cut off from the cluster",
		},
		{
			name: "a node loses power while the exporter of one survivor is down", shape: plain, first: atBoot,
			events: []event{{at: 8 * minute, lasts: never, action: "exporter-down", pick: 1}, {at: 10 * minute, lasts: never, action: "power-loss"}},
			want:   "CRITICAL Node pve1 does not answer",
		},
		{
			name: "a node loses power while the exporter of the other survivor is down", shape: plain, first: atBoot,
			events: []event{{at: 8 * minute, lasts: never, action: "exporter-down", pick: 2}, {at: 10 * minute, lasts: never, action: "power-loss"}},
			want:   "CRITICAL Node pve1 does not answer",
		},
		{
			name: "a guest crashes while pveproxy of its node is down", shape: plain, first: atBoot,
			events: []event{{at: 8 * minute, lasts: never, action: "api-down"}, {at: 10 * minute, lasts: never, action: "guest-crash"}},
			want:   "CRITICAL Guest ct:100 (srv-aa) does not run",
		},
		{
			name: "a long power cut takes the pager too", shape: plain, first: byHand,
			events: []event{{at: 10 * minute, lasts: 20 * minute, action: "blackout-with-pager"}},
			want:   "ct:100 (srv-aa) is still off after the failure of pve1",
		},
		{
			name: "a short power cut takes the pager too", shape: plain, first: byHand,
			events: []event{{at: 10 * minute, lasts: 20 * time.Second, action: "blackout-with-pager"}},
			want:   "ct:100 (srv-aa) is still off after the failure of pve1",
		},
		{
			name: "the pager is reset before its message about quorum can leave", shape: withHA, first: underHA,
			events: []event{{at: 10 * minute, lasts: 90 * time.Second, action: "outage-with-router"}},
			want:   "CRITICAL Quorum was lost on pve1, and the cluster has quorum now",
		},
		{
			name: "a guest with an old lock crashes", shape: plain, first: atBoot,
			events: []event{{at: 10 * minute, lasts: never, action: "guest-crash", pick: 27}},
			want:   "ct:100 (srv-aa) does not run",
		},
		{
			name: "the guest of a lost node starts nowhere, and the exporters restart", shape: withHA, first: underHA,
			prepare: func(w *world) { w.guests[0].broken = true },
			events: []event{
				{at: 10 * minute, lasts: never, action: "power-loss"},
				{at: 17 * minute, action: "exporter-restart"},
				{at: 18 * minute, action: "exporter-restart", pick: 1},
			},
			want: "CRITICAL Failover of ct:100 (srv-aa) from pve1 failed",
		},
		{name: "an HA guest crashes again and again", shape: withHA, first: underHA, events: crashes, want: "ct:100 (srv-aa) ends again and again"},
		{
			name: "an OSD fails on a node in maintenance mode", shape: withCeph, first: underHA,
			prepare: func(w *world) { w.nodes[0].maintenance = true },
			events:  []event{{at: 10 * minute, lasts: never, action: "osd-fails"}},
			want:    "osd.0 is down",
		},
		{
			name: "a disk halts a VM during a loss of quorum", shape: plain, first: atBoot,
			events: append(slices.Clone(noQuorum), event{at: 20 * minute, lasts: never, action: "io-error"}),
			want:   "was stopped by an error",
		},
		{
			name: "a node dies during a loss of quorum", shape: plain, first: atBoot,
			events: append(slices.Clone(noQuorum), event{at: 20 * minute, lasts: 3 * minute, action: "power-loss"}),
			want:   "The state of 3 guests is unknown: ct:100 (srv-aa)",
		},
		{
			name: "all nodes die during a loss of quorum", shape: watchedFromOutside, first: atBoot,
			events: append(slices.Clone(noQuorum), event{at: 20 * minute, lasts: 3 * minute, action: "blackout", pick: 2}),
			want:   "CRITICAL No node of the cluster answers",
		},
		{
			name: "a node dies right after its corosync was stopped", shape: plain, first: atBoot,
			events: []event{
				{at: 10 * minute, lasts: never, action: "corosync-crash", pick: 3},
				{at: 10*minute + 2*tick, lasts: 20 * minute, action: "power-loss"},
			},
			want: "CRITICAL Node pve1 does not answer",
		},
		{
			name: "the only observer of a broken link ends during a restart of Prometheus", shape: twoNodes, first: atBoot,
			events: []event{
				{at: 7 * minute, lasts: never, action: "link-down"},
				{at: 12 * minute, action: "prometheus-restart", pick: 1},
				{at: 12 * minute, lasts: never, action: "exporter-down", pick: 1},
			},
			want: "Corosync link 1 of node pve1 is down",
		},
		{
			name: "OSDs fail during a loss of quorum", shape: cephWithoutHA, first: atBoot,
			events: append(slices.Clone(noQuorum),
				event{at: 20 * minute, lasts: never, action: "osd-fails"}, event{at: 21 * minute, lasts: never, action: "osd-fails"}),
			want: "Guests cannot read or write",
		},
		{
			name: "monitors fail during a loss of quorum", shape: cephWithoutHA, first: atBoot,
			events: append(slices.Clone(noQuorum),
				event{at: 20 * minute, lasts: never, action: "mon-fails"}, event{at: 21 * minute, lasts: never, action: "mon-fails"}),
			want: "Ceph monitors do not answer",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			prepare := func(w *world) {
				g := w.guests[0]
				g.wanted, g.running = true, true
				tt.first(g)
				g.node.tasks = append(g.node.tasks, task{kind: g.taskPrefix() + "start", status: "OK", vmid: g.vmid, start: -time.Hour, end: -time.Hour})
				if tt.prepare != nil {
					tt.prepare(w)
				}
			}
			s := play(t, b, plan{seed: 1, shape: tt.shape, events: tt.events, aftermath: 12 * minute}, options{prepare: prepare})
			if !slices.ContainsFunc(s.messages, func(m entry) bool { return strings.Contains(m.text, tt.want) }) {
				t.Errorf("no message says %q:\n%s", tt.want, s.diary(s.world.now))
			}
			reportViolations(t, s)
		})
	}
}
