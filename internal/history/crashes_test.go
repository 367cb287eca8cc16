package history

import "testing"

// pve2 loses quorum at 02:10 and at 02:30, and its watchdog resets it a minute later. Only the second time, a scrape fails.
func TestAResetByTheWatchdogIsAnEventWithItsGuests(t *testing.T) {
	n := newNight(t)
	quorum := [][2]float64{at(0, 1), at(10, 0), at(14, 1), at(30, 0), at(35, 1)}
	n.add(`quorate:cluster_quorate`, quorum...)
	n.add(`pve_up{id="cluster/home"}`, quorum...)
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1), at(10, nan), at(14, 1), at(30, nan), at(35, 1))
	n.add(`quorate:instance_node{instance="pve2:9921",node="pve2"}`, at(0, 1))
	n.add(`up{job="proxmox",instance="pve2:9921"}`, at(0, 1), at(31, 0), at(34, 1))
	n.bootWithJournal("read", "orderly", -100, 0, 11)
	n.bootWithJournal("read", "ha_watchdog", 12.75, 13, 31)
	n.bootWithJournal("read", "ha_watchdog", 33.5, 34, 60)
	n.guest(104, "db", "pve2", "", 0, at(0, 1), at(13, 0), at(15, 1), at(34, 0), at(36, 1))
	n.add(`pve_ha_state{id="qemu/104",state="started"}`, at(0, 1))
	n.guest(105, "spare", "pve2", "", 0, at(0, 0))
	n.expect(t, `
02:10  4m 0s        no node had quorum
02:11  2m 0s        pve2 was reset by the HA watchdog
02:11  4m 0s          guests off: vm:104 (db) (under HA)
02:12               pve2 booted: reset by the HA watchdog
02:30  5m 0s        no node had quorum
02:31  3m 0s        pve2 was reset by the HA watchdog
02:31  5m 0s          guests off: vm:104 (db) (under HA)
02:33               pve2 booted: reset by the HA watchdog
`)
}

// Prometheus is reset too, so it repeats the old boot ID. After the return of quorum, the API needs two more minutes.
// Two exporters miss the start of the guest: one has an old status, and one has no list of guests.
func TestAfterAResetOfAllNodesAGuestIsOffFromTheResetUntilItsStart(t *testing.T) {
	n := newNight(t)
	quorum := [][2]float64{at(0, 1), at(10, 0), at(14, 1)}
	n.add(`quorate:cluster_quorate`, quorum...)
	n.add(`pve_up{id="cluster/home"}`, quorum...)
	n.add(`quorate_source_up{source="pve"}`, at(0, 1), at(10, 0), at(16, 1))
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1))
	n.add(`quorate_boot_id{node="pve2",instance="old"}`, at(0, 900), at(11, nan))
	n.add(`up{instance="old"}`, at(0, 1), at(11, nan), at(12, 0))
	n.bootWithJournal("read", "ha_watchdog", 11.5, 12, 60)
	n.guest(104, "db", "pve2", "", 0, at(0, 1), at(11, nan), at(14, 0), at(15, 1))
	n.add(`quorate_guest_off_timestamp_seconds{id="qemu/104"}`, at(14, 1000), at(15.5, 0))
	n.add(`quorate_guest_process_up{id="qemu/104"}`, at(15, 1), at(15.5, nan))
	n.add(`quorate_guest_off_timestamp_seconds{id="qemu/104",instance="blind"}`, at(14, 1000))
	n.expect(t, `
02:10  4m 0s        no node had quorum
02:11  1m 0s        pve2 was reset by the HA watchdog
02:11  4m 0s          guests off: vm:104 (db) (not under HA)
02:11               pve2 booted: reset by the HA watchdog
`)
}

// No scrape shows the node or its guest as off.
func TestABootWithoutAShutdownImpliesThatTheGuestsWereOff(t *testing.T) {
	n := newNight(t)
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1))
	n.bootWithJournal("read", "unknown", -100, 0, 10)
	n.bootWithJournal("read", "panic", 10.5, 11, 20)
	n.bootWithJournal("read", "orderly", 20.5, 21, 30)
	n.bootWithJournal("read", "panic", 40, 41, 60) // the exporter was down before
	n.guest(104, "db", "pve2", "", 0, at(0, 1))
	n.expect(t, `
02:10  1m 0s        pve2 was off until its next boot
02:10  1m 0s          guests off: vm:104 (db) (not under HA)
02:10               pve2 booted: kernel panic
02:20               pve2 booted: orderly shutdown or reboot
02:40  1m 0s        pve2 was off until its next boot (it may have happened earlier)
02:40  1m 0s          guests off: vm:104 (db) (not under HA)
02:40               pve2 booted: kernel panic
`)
}

func TestARestartByHAIsAnEvent(t *testing.T) {
	n := newNight(t)
	start := func(minute float64) [2]float64 { return at(minute+0.25, float64(n.begin.Unix())+60*minute) }
	n.guest(101, "web", "pve1", "", 0, at(0, 1))
	n.add(`pve_ha_requested_state{id="qemu/101",state="started"}`, at(0, 1))
	n.add(`quorate_guest_restart_timestamp_seconds{instance="pve1:9921",id="qemu/101"}`, start(-60), start(10), start(30), start(32), start(35))
	// A person starts a guest without HA.
	n.add(`quorate_guest_restart_timestamp_seconds{instance="pve1:9921",id="qemu/102"}`, start(20))
	n.expect(t, `
02:10               HA restarted vm:101 (web) on pve1 after it had ended without a task
02:30  5m 0s        HA restarted vm:101 (web) on pve1 several times after it had ended without a task
`)
}
