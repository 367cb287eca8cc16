package history

import (
	"fmt"
	"testing"
	"time"
)

// newGuestNight returns a night with the core, in which pve1 is listed with quorum.
func newGuestNight(t *testing.T) *night {
	n := newCoreNight(t, at(0, 1))
	n.add(`pve_cluster_quorum{job="quorate"}`, at(0, 1))
	n.add(`pve_up{job="quorate",id="node/pve1"}`, at(0, 1))
	n.add(`quorate_scrape_collector_success{job="quorate",collector="pve"}`, at(0, 1))
	return n
}

// endedGuest adds a guest that the exporter reports as ended between two minutes, with the value after from then on. It starts again at
// the minute started, and is listed until the minute listed.
func (n *night) endedGuest(vmid int, from, to, after, started, listed float64) {
	labels := fmt.Sprintf(`job="quorate",id="qemu/%d"`, vmid)
	n.add(`pve_guest_info{`+labels+`,node="pve1"}`, at(0, 1), at(listed, nan))
	since := float64(n.begin.Unix()) + 60*from
	n.add(`quorate_guest_off_timestamp_seconds{`+labels+`,node="pve1",cause="ended"}`, at(from, since), at(to, after), at(to+10, nan))

	var uptime [][2]float64
	for minute := 0.0; minute < listed; minute += 0.25 {
		uptime = append(uptime, at(minute, max(60*(minute-started), 0)))
	}
	n.add(`pve_uptime_seconds{`+labels+`}`, append(uptime, at(listed, nan))...)
}

// Imported data has no marks for the end of a series, so a removed guest is listed for 5 more minutes.
func TestWithTheCoreOnlyEvidenceEndsTheOutageOfAGuest(t *testing.T) {
	const never = 61
	n := newGuestNight(t)
	n.endedGuest(100, 5, 10, 0, 10, never)
	n.endedGuest(101, 6, 10, nan, never, never) // the exporter forgets it
	n.endedGuest(102, 7, 10, nan, 45, never)
	n.endedGuest(103, 8, 20, 0, 50, never)
	n.endedGuest(104, 9, 20, nan, never, 20)
	n.endedGuest(105, 30, 30.25, 0, never, never) // a task shuts it down, and ends after this scrape
	n.coreAlert("GuestDown", `subject="guests",id="qemu/102"`, 8, 11, 44)
	n.expect(t, `
02:05  5m 0s        vm:100 on pve1 ended without a task, as in a crash; started again on pve1
02:06  54m 0s …     vm:101 on pve1 ended without a task, as in a crash
02:07  38m 0s       vm:102 on pve1 ended without a task, as in a crash; started again on pve1
02:08  12m 0s       vm:103 on pve1 ended without a task, as in a crash; then no longer expected to run
02:09  16m 0s       vm:104 on pve1 ended without a task, as in a crash; then removed
02:11  34m 0s       alert GuestDown fired for vm:102
`)
}

// The uptime of a halted VM advances, and Prometheus repeats its last value for 5 minutes of a gap.
func TestWithTheCoreAGapInTheDataDoesNotEndTheHaltOfAVM(t *testing.T) {
	withGap := [][2]float64{at(0, 1), at(20, nan), at(40, 1)}
	n := newCoreNight(t, withGap...)
	n.add(`pve_cluster_quorum{job="quorate"}`, withGap...)

	halt := func(vmid int, reports ...[2]float64) {
		labels := fmt.Sprintf(`job="quorate",id="qemu/%d"`, vmid)
		n.add(`pve_guest_info{`+labels+`,node="pve1"}`, withGap...)
		n.add(`quorate_guest_outage_info{`+labels+`,node="pve1",state="halted"}`, reports...)

		var uptime [][2]float64
		for minute := 0.0; minute < 60; minute += 0.25 {
			if minute >= 20 && minute < 40 {
				uptime = append(uptime, at(minute, nan))
			} else {
				uptime = append(uptime, at(minute, 1000+60*minute))
			}
		}
		n.add(`pve_uptime_seconds{`+labels+`}`, uptime...)
	}
	halt(100, at(5, 1), at(20, nan), at(40, 1))
	halt(101, at(6, 1), at(20, nan)) // it is resumed during the gap
	n.coreAlert("GuestDown", `subject="guests",id="qemu/100"`, 7, 8, 10)
	n.expect(t, `
02:05  55m 0s …     vm:100 on pve1 hung, or was stopped by an error
02:06  33m 45s      vm:101 on pve1 hung, or was stopped by an error
02:08  3m 0s        alert GuestDown fired for vm:100
02:21  19m 0s       no data: Prometheus did not run, or had no targets
`)
}

func TestAnOutageThatWasSeenOnceBeforeAGapIsNoSideEffectOfATask(t *testing.T) {
	begin := time.Unix(1000, 0)
	for length, want := range map[time.Duration]bool{2 * time.Minute: true, time.Hour: false} {
		o := guestOutage{span: span{from: begin, to: begin.Add(length)}, signedFor: scrapeInterval}
		o.first.why = endedWithoutTask
		o.end.how = restarted
		if got := o.isSideEffectOfTask(); got != want {
			t.Errorf("started again after %s: got %t", length, got)
		}
	}
}
