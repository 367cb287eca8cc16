package history

import "testing"

// A series of a test has no end mark, so Prometheus repeats its last value for 5 minutes.
func TestMissingDataEndsNoFaultOfCephOrOfALink(t *testing.T) {
	n := newNight(t)
	n.add(`quorate_source_up{source="ceph"}`, at(0, 1), at(12, 0), at(30, 1))
	n.add(`ceph_daemon:ceph_osd_up:max{ceph_daemon="osd.1",node="pve1"}`, at(0, 1), at(10, 0), at(12, nan), at(30, 0), at(32, 1))
	n.add(`ceph_daemon:ceph_mon_quorum_status:max{ceph_daemon="mon.pve1"}`, at(0, 1), at(11, 0), at(12, nan), at(30, 1))
	n.add(`cluster:ceph_pg_degraded:sum`, at(0, 0), at(9, 5), at(12, nan), at(35, 0), at(50, 5), at(51, nan))
	// This OSD is removed while Ceph answers.
	n.add(`ceph_daemon:ceph_osd_up:max{ceph_daemon="osd.2",node="pve1"}`, at(0, 1), at(12, nan), at(30, 1), at(40, 0), at(41, nan))
	// A link has no state while its node is not in the cluster.
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1), at(21, 0), at(45, 1))
	n.add(`quorate:link_down:share{node="pve1",link="1"}`, at(0, 0))
	n.add(`quorate:link_down:share{node="pve2",link="1"}`, at(0, 0), at(5, 1), at(16, nan), at(45, 1), at(47, 0))
	n.expect(t, `
02:05  42m 0s       corosync link 1 of pve2 was down
02:09  26m 0s       Ceph: a part of the data had too few copies
02:10  22m 0s       Ceph: osd.1 on pve1 down
02:11  19m 0s       Ceph: mon.pve1 not in quorum
02:12  18m 0s       Ceph did not answer
02:21  24m 0s       pve2 lost contact with the cluster
02:40  6m 0s        Ceph: osd.2 on pve1 down
02:50  10m 0s …     Ceph: a part of the data had too few copies
`)
}

func TestAGuestIsOffUntilItIsSeenToRun(t *testing.T) {
	n := newNight(t)
	quorum := [][2]float64{at(0, 1), at(20, 0), at(30, 1), at(50, 0)}
	n.add(`quorate:cluster_quorate`, quorum...)
	n.add(`pve_up{id="cluster/home"}`, quorum...)
	n.guest(100, "dns", "pve1", "", 0, at(0, 1), at(15, 0), at(30, 1))
	n.guest(101, "web", "pve1", "", 0, at(0, 1), at(45, 0))
	// This guest is removed while the cluster has quorum.
	n.guest(102, "old", "pve1", "", 0, at(0, 1), at(2, 0), at(3, nan))
	// This one is on a node that answers again before quorum is back.
	n.add(`up{job="proxmox",instance="pve2:9921"}`, at(0, 1), at(20, 0), at(23, 1))
	n.add(`quorate:instance_node{instance="pve2:9921",node="pve2"}`, at(0, 1))
	n.guest(103, "db", "pve2", "", 0, at(0, 1))
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1))
	n.expect(t, `
02:02  6m 0s        vm:102 (old) on pve1 did not run, and no task had stopped it
02:15  15m 0s       vm:100 (dns) on pve1 did not run, and no task had stopped it
02:20  10m 0s       no node had quorum
02:20  3m 0s        pve2 did not answer
02:20  10m 0s         guests off or unreachable: vm:103 (db) (not under HA)
02:45  15m 0s …     vm:101 (web) on pve1 did not run, and no task had stopped it
02:50  10m 0s …     no node had quorum
`)
}

// Proxmox VE shows the guests of a lost node as stopped after some minutes. This one really ends later, without quorum.
func TestAGuestThatKeptRunningDoesNotHideItsLaterEnd(t *testing.T) {
	n := newNight(t)
	quorum := [][2]float64{at(0, 1), at(20, 0), at(35, 1)}
	n.add(`quorate:cluster_quorate`, quorum...)
	n.add(`pve_up{id="cluster/home"}`, quorum...)
	n.add(`quorate:node_up{node="pve2"}`, at(0, 1), at(10, 0), at(20, 1))
	n.add(`quorate_boot_id{node="pve2"}`, at(0, 1000))
	n.guest(104, "db", "pve2", "", 0, at(0, 1), at(15, 0), at(40, 1))
	n.expect(t, `
02:10  10m 0s       pve2 lost contact with the cluster
02:10  10m 0s         guests on the node, which kept running: vm:104 (db) (not under HA)
02:20  15m 0s       no node had quorum
02:35  5m 0s        vm:104 (db) on pve2 did not run (it may have happened earlier)
`)
}
