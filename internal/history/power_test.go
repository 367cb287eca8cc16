package history

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/prom"
)

// boot adds a boot of pve2 at a minute of its own clock. Prometheus sees it from one minute until another.
func (n *night) boot(reason string, booted, from, to float64) {
	n.bootWithJournal("", reason, booted, from, to)
}

// bootWithJournal is boot with the label journal. With "read", the boot is an event.
func (n *night) bootWithJournal(journal, reason string, booted, from, to float64) {
	instance := fmt.Sprint(reason, from)
	labels := fmt.Sprintf(`{node="pve2",instance=%q,reason=%q,journal=%q}`, instance, reason, journal)
	n.add("quorate_boot_id"+labels, at(from, 1000+booted), at(to, nan))
	n.add("quorate_boot_timestamp_seconds"+labels, at(from, float64(n.begin.Unix())+60*booted), at(to, nan))
	n.add(`up{instance="`+instance+`"}`, at(from, 1), at(to, 0)) // ends both series
}

func TestAWrongClockDoesNotHideABoot(t *testing.T) {
	for _, booted := range []float64{4, 24} { // 10 minutes behind, and ahead
		n := newNight(t)
		n.add(`quorate:node_up{node="pve2"}`, at(0, 1), at(10, 0), at(15, 1))
		n.boot("orderly", -100, 0, 10)
		n.boot("panic", booted, 15, 60)
		n.guest(104, "db", "pve2", "", 0, at(0, 1))
		n.expect(t, `
02:10  5m 0s        pve2 lost contact with the cluster
02:10  5m 0s          guests off: vm:104 (db) (not under HA)
`)
	}
}

func TestPowerIsUnknownIfTheNodeMayHaveBootedBeforeItsOutage(t *testing.T) {
	for _, seen := range []float64{18, 25} { // before the outage, and only after it
		n := newNight(t)
		n.add(`quorate:node_up{node="pve2"}`, at(0, 1), at(10, nan), at(20, 0), at(25, 1))
		n.boot("orderly", -100, 0, 10)
		n.boot("panic", 17, seen, 60)
		n.guest(104, "db", "pve2", "", 0, at(0, 1))
		n.expect(t, `
02:20  5m 0s        pve2 was not in the cluster (it may have left earlier)
02:20  5m 0s          guests off or unreachable: vm:104 (db) (not under HA)
`)
	}
}

func TestAGuestOfASilentNodeMayHaveRun(t *testing.T) {
	n := newNight(t)
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1), at(10, 0))
	n.add(`quorate:guest_off{id="qemu/104",node="pve2"}`, at(20, 1))
	n.add(`quorate:guest_off{id="qemu/105",node="pve1"}`, at(30, 1))
	n.expect(t, `
02:10  50m 0s …     pve2 lost contact with the cluster
02:20  40m 0s …     vm:104 on pve2 was off or unreachable
02:30  30m 0s …     vm:105 did not run
`)
}

func TestAGuestIsOffUntilItIsSeenRunning(t *testing.T) {
	n := newNight(t)
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1), at(10, 0), at(12, 1))
	n.boot("orderly", -100, 0, 10)
	n.boot("panic", 11, 12, 60)
	n.guest(104, "db", "pve2", "", 0, at(0, 1))
	n.add(`quorate:guest_off{id="qemu/104",node="pve2"}`, at(10, 1))
	n.expect(t, `
02:10  2m 0s        pve2 lost contact with the cluster
02:10  50m 0s …       guests still off: vm:104 (db) (not under HA)
`)
}

func TestOnlyAnOutageWithoutAShutdownIsACrash(t *testing.T) {
	n := newNight(t)
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1), at(10, 0), at(15, 1), at(30, 0), at(35, 1))
	n.boot("orderly", -100, 0, 10)
	n.bootWithJournal("read", "panic", 14, 15, 30)
	n.bootWithJournal("read", "orderly", 34, 35, 50)
	n.bootWithJournal("read", "panic", 50.5, 51, 60) // the cluster does not miss the node

	events, err := eventsOf(t.Context(), prom.Direct(n.serve(t), ""), n.begin, n.begin.Add(time.Hour))
	var got []bool
	for _, e := range events {
		if e.Kind == "node" {
			got = append(got, e.IsCrash)
		}
	}
	if want := []bool{true, false, true}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v and %v, want %v", got, err, want)
	}
}
