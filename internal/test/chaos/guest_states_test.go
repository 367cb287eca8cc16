package chaos

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

// playVM plays a healthy cluster with a running VM that starts at boot, and returns the messages. prepare adds what happens to the VM.
func playVM(t *testing.T, lasts time.Duration, prepare func(*world, *guest)) (texts []string) {
	t.Helper()
	withVM := func(w *world) {
		vm := w.guests[slices.IndexFunc(w.guests, func(g *guest) bool { return g.kind == "qemu" && g.haRequested == "" })]
		vm.wanted = true
		vm.running = true
		vm.onBoot = true
		vm.node.tasks = append(vm.node.tasks, task{kind: "qmstart", status: "OK", vmid: vm.vmid, start: -time.Hour, end: -time.Hour})
		prepare(w, vm)
	}

	plain := shape{nodes: 3, guestsPerNode: 3, links: 2, bootTime: 2 * time.Minute, setup: onNodes}
	// Scrapes are left out while nothing changes, so this event also lets the exporters see the VM before the last minutes.
	noFault := event{at: lasts - 6*time.Minute, lasts: time.Second, action: "api-down", pick: 2}
	s := play(t, testBundle(t), plan{seed: 1, shape: plain, aftermath: 6 * time.Minute, events: []event{noFault}}, options{prepare: withVM})
	for _, m := range s.messages {
		texts = append(texts, m.text)
	}

	return texts
}

// wantMessages checks that there is one message for each of some phrases.
func wantMessages(t *testing.T, got []string, phrases ...string) {
	t.Helper()
	if !slices.EqualFunc(got, phrases, strings.Contains) {
		t.Errorf("got the messages %q, want ones with %q", got, phrases)
	}
}

func TestAHaltedVMIsNotReportedAsCrashed(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for status, want := range map[string][]string{
		"paused":          nil,
		"io-error":        {"was stopped by an error"},
		pausedByMigration: {"has been paused since its migration"},
	} {
		t.Run(status, func(t *testing.T) {
			got := playVM(t, 10*time.Minute, func(w *world, vm *guest) {
				w.after(4*time.Minute, func() { w.halt(event{lasts: never}, vm, status) })
			})
			wantMessages(t, got, want...)
		})
	}
}

// The task of a shutdown fails after 60 s. A slow guest goes off later, and another one has ignored the request.
func TestTheEndOfAGuestAfterAShutdownHasTimedOut(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for later, want := range map[time.Duration][]string{
		30 * time.Second: nil,
		17 * time.Minute: {"does not run"},
	} {
		t.Run(later.String(), func(t *testing.T) {
			const ended = 4 * time.Minute
			got := playVM(t, later+9*time.Minute, func(w *world, vm *guest) {
				shutdown := task{kind: "qmshutdown", status: "VM quit/powerdown failed - got timeout", vmid: vm.vmid, start: ended - time.Minute, end: ended}
				w.after(ended, func() { vm.node.tasks = append(vm.node.tasks, shutdown) })
				w.after(ended+later, func() { vm.running = false })
			})
			wantMessages(t, got, want...)
		})
	}
}

func TestAStalledMigrationIsSolvedOnlyIfItsSourceShowsTheEnd(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	const (
		pick   = 294 // a VM on pve4
		start  = "can freeze for a long time"
		solved = "Solved: the migration of"
		ended  = "Ended: the alert has ended, but no repair was seen"
	)
	cluster := shape{nodes: 4, guestsPerNode: 2, links: 2, ha: true, master: 1, bootTime: time.Minute, setup: onNodes}
	stalls := lasting("migration-stalls", pick)
	stallsAndEnds := event{at: warmUp, lasts: 8 * time.Minute, action: stalls.action, pick: pick}
	sourceIsSilent := func(lasts time.Duration) event {
		return event{at: warmUp + 5*time.Minute, lasts: lasts, action: "exporter-down", pick: 3}
	}
	sourceDies := event{at: warmUp + 5*time.Minute, lasts: never, action: "power-loss", pick: 3}

	for name, c := range map[string]struct {
		events []event
		want   []string
	}{
		"it ends":              {[]event{stallsAndEnds}, []string{start, solved}},
		"it ends unseen":       {[]event{stallsAndEnds, sourceIsSilent(never)}, []string{start, ended}},
		"the exporter stops":   {[]event{stalls, sourceIsSilent(never)}, []string{start}},
		"the exporter returns": {[]event{stalls, sourceIsSilent(2 * time.Minute)}, []string{start}},
		"the source dies":      {[]event{stalls, sourceDies}, []string{start, ended}},
	} {
		t.Run(name, func(t *testing.T) {
			s := play(t, testBundle(t), plan{seed: 1, shape: cluster, events: c.events, aftermath: 15 * time.Minute}, options{skipViews: true})

			var titles []string
			for _, m := range s.messages {
				if title, _, _ := strings.Cut(m.text, "\n"); strings.Contains(title, "migration") {
					titles = append(titles, title)
				}
			}
			wantMessages(t, titles, c.want...)
		})
	}
}
