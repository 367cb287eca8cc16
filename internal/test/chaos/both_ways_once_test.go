package chaos

import (
	"testing"
	"time"
)

func TestEachResetIsOneAlertInBothWays(t *testing.T) {
	quick := rowCluster{quickBoot: true}
	resets := func(w *world) { w.cutPower(w.faultyNode(), tick) }
	resetsTwice := func(w *world) {
		resets(w)
		w.after(4*time.Minute, func() { resets(w) })
	}

	playBothWays(t, []bothCase{
		{name: "two resets", cluster: quick, begin: resetsTwice, lasts: 8 * time.Minute, want: []string{nodeIsDown, nodeHasBooted, nodeHasBooted}},
		{name: "the exporters restart", cluster: quick, begin: resets, restartsAt: 3 * time.Minute, lasts: 7 * time.Minute, want: []string{nodeIsDown, nodeHasBooted}},
	})
}

func TestAFailedFailoverIsOneAlertInBothWays(t *testing.T) {
	failsOver := func(w *world) {
		w.haGuest().broken = true
		w.cutPower(w.faultyNode(), never)
	}

	const hasFailed = "HAFailoverFailed pve2 qemu/100"

	playBothWays(t, []bothCase{
		{name: "it starts nowhere", begin: failsOver, lasts: 12 * time.Minute, want: []string{nodeIsDown, hasFailed}},
		{
			name: "it is disabled, and its next start fails too", lasts: 14*time.Minute + 30*time.Second,
			begin: func(w *world) {
				g := w.haGuest()
				failsOver(w)
				w.after(10*time.Minute, func() { w.startByHand(g) })
			},
			want: []string{nodeIsDown, hasFailed, "GuestDown qemu/100"},
		},
	})
}
