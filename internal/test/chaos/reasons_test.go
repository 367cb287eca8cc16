package chaos

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/test/testkit"
)

// The numbers are those of docs/dev/outages.md.
func TestMessagesNameTheReason(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	const minute = time.Minute
	const fence, reboot, nearMiss = "was reset by the HA watchdog", "Node pve1 rebooted", "nearly reset node pve1"
	cluster := shape{nodes: 3, guestsPerNode: 1, links: 1, ha: true, bootTime: 30 * time.Second}
	cutOff := func(lasts time.Duration) event { return event{at: 10 * minute, lasts: lasts, action: "cut-off"} }
	powerLoss := event{at: 10 * minute, action: "power-loss"}
	b := testBundle(t)
	for _, tt := range []struct {
		name     string
		events   []event
		volatile bool
		plain    bool // pve1 has a guest that starts at boot, instead of an HA guest
		want     map[string]int
		event    string // of the history
	}{
		{name: "a node is back in 40 s", events: []event{powerLoss}, want: map[string]int{reboot: 1}},
		{name: "it fails twice", events: []event{powerLoss, {at: 12 * minute, action: "power-loss"}}, want: map[string]int{reboot: 2}},
		{name: "an orderly reboot", events: []event{{at: 10 * minute, action: "reboot"}}, want: map[string]int{"pve1": 0}},
		{name: "an orderly reboot without a journal", events: []event{{at: 10 * minute, action: "reboot"}}, volatile: true, want: map[string]int{"pve1": 0}},
		{
			name: "the exporter, Prometheus and the pager restart after a boot",
			events: []event{
				powerLoss, {at: 14 * minute, lasts: minute, action: "exporter-down"}, {at: 18 * minute, action: "prometheus-restart"},
				{at: 22 * minute, lasts: 8 * minute, action: "pager-reboot"}, {at: 70 * minute, action: "exporter-restart"},
			},
			want: map[string]int{reboot: 1},
		},
		{name: "a power cut takes the pager too", events: []event{{at: 10 * minute, lasts: 20 * minute, action: "blackout-with-pager"}}, want: map[string]int{reboot: 1}},
		{name: "4: a node has no quorum for 55 s", events: []event{cutOff(55 * time.Second)}, want: map[string]int{nearMiss: 1, fence: 0}, event: "the HA watchdog of pve1 nearly expired"},
		{name: "18: a node fences itself", events: []event{cutOff(5 * minute)}, want: map[string]int{"pve1 " + fence: 1, "the node lost quorum": 1}},
		{
			name:   "34: two nodes are off, and the third resets",
			events: []event{{at: 10 * minute, lasts: never, action: "power-loss", pick: 1}, {at: 10 * minute, lasts: never, action: "power-loss", pick: 2}},
			want:   map[string]int{"pve1 " + fence: 1},
		},
		{
			name: "32: the kernel kills a guest", events: []event{{at: 10 * minute, lasts: never, action: "guest-crash"}}, plain: true,
			want:  map[string]int{"the kernel of pve1 killed it for lack of memory": 1},
			event: "the kernel of pve1 killed ct:100 (srv-aa) for lack of memory",
		},
		{
			name: "a guest does not start", events: []event{{at: 10 * minute, lasts: never, action: "start-fails"}},
			want: map[string]int{"(its start on pve2 failed)": 1},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			const seed = 1
			prepare := func(w *world) {
				for _, g := range w.guests {
					g.wanted, g.running = true, true
					g.ha, g.onBoot, g.haState, g.haRequested = true, false, "started", "started"
				}
				if g := w.guests[0]; tt.plain {
					g.ha, g.onBoot, g.haState, g.haRequested = false, true, "", ""
					g.alwaysKilled = true
				}
				w.master = w.nodes[1]
				w.newJournal(w.nodes[0], seed)
				w.nodes[0].journal.Volatile = tt.volatile
			}
			p := plan{seed: seed, shape: cluster, events: tt.events, aftermath: 12 * minute}
			s := playThen(t, b, p, options{prepare: prepare}, func(t *testing.T, s *sequence) error {
				if tt.event == "" {
					return nil
				}
				report, err := history.Read(t.Context(), s.monitors[0].pager(), s.start, time.Now())
				if len(where(report.Events, func(e history.Event) bool { return e.Text == tt.event })) != 1 {
					t.Errorf("the history does not have %q once: %+v", tt.event, report.Events)
				}
				return err
			})
			var all strings.Builder
			for _, m := range s.messages {
				all.WriteString(m.text + "\n")
			}
			for text, want := range tt.want {
				if got := strings.Count(all.String(), text); got != want {
					t.Errorf("%q is sent %d times, want %d:\n%s%s", text, got, want, s.diary(s.world.now), &all)
				}
			}
			reportViolations(t, s)
		})
	}
}
