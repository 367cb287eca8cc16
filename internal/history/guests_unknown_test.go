package history

import "testing"

func TestAGuestIsNotOffBecausePveClusterIsDeadOnItsNode(t *testing.T) {
	n := newNight(t)
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1))
	n.add(`quorate:node_online{node="pve2"}`, at(0, 1), at(10, 0), at(20, 1), at(50, 0))
	// It runs all the time. Its status returns a little later than its node.
	n.guest(101, "web", "pve2", "", 0, at(0, 1), at(10, nan), at(15, 0), at(20.5, 1), at(50, nan), at(55, 0))
	// It turns out to be off when the node is online again.
	n.guest(102, "db", "pve2", "", 0, at(0, 1), at(10, nan), at(15, 0), at(30, 1))
	// It stops just before pve-cluster dies.
	n.guest(103, "mail", "pve2", "", 0, at(0, 1), at(9.5, 0), at(25, 1))
	n.guest(104, "dns", "pve1", "", 0, at(0, 1), at(15, 0), at(18, 1))
	n.expect(t, `
02:09  15m 30s      vm:103 (mail) on pve2 did not run, and no task had stopped it
02:15  3m 0s        vm:104 (dns) on pve1 did not run, and no task had stopped it
02:20  10m 0s       vm:102 (db) on pve2 did not run (it may have happened earlier)
`)
}

func TestAGuestIsOffFromTheResetOfANodeWhosePveClusterWasDead(t *testing.T) {
	n := newNight(t)
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1), at(20, 0), at(23, 1))
	n.add(`quorate:node_online{node="pve2"}`, at(0, 1), at(10, 0), at(23, 1))
	n.boot("orderly", -100, 0, 20)
	n.boot("panic", 22, 23, 60)
	n.guest(101, "web", "pve2", "", 0, at(0, 1), at(10, nan), at(15, 0), at(25, 1))
	n.expect(t, `
02:20  3m 0s        pve2 lost contact with the cluster
02:20  5m 0s          vm:101 (web) on pve2 did not run (it may have happened earlier)
`)
}
